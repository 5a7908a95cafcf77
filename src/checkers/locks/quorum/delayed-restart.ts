import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import type { CheckResult } from '../../core/check-result.ts';
import { checkExclusion } from '../exclusion/mutual-exclusion.ts';

/** Whether `key` was held by one process at a time although a server lost all that it had: told with how long it was away. */
export function checkDelayedRestart(events: readonly HistoryEvent[], key: string): CheckResult {
  const result = checkExclusion(events, key);
  if (result.outcome !== 'holds') return result;
  const faults = events.filter((event) => event.type === 'fault');
  const back = faults.find(({ fault }) => fault === 'restart-empty');
  if (!back) return result;
  const { target } = back;
  const gone = faults.findLast(
    (event) => event.fault === 'kill' && event.phase === 'begin' && event.target === target && event.time <= back.time,
  );
  const away = formatDuration(back.time - (gone?.time ?? back.time));
  return {
    ...result,
    name: 'delayed-restart',
    sentence: text(`${key} never had two holders.`, `${key} 从未被两个人同时持有。`),
    cause: text(
      `${target} forgot its vote, but stayed away for ${away}: until the lease that it had voted for was over.`,
      `${target} 忘了自己投过票，但它停了 ${away}，回来时那份租约早已到期。`,
    ),
  };
}
