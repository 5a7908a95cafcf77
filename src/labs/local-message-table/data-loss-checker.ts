/** Checks delivery in a run in which the broker loses its data. */

import type { Fault, HistoryEvent } from '../../common/protocol/history.ts';
import type { Operation } from '../../common/run-model/model-types.ts';
import { endOf, succeeded } from '../../common/run-model/operations.ts';
import { changesOf } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { mentionsId } from '../../common/run-model/run-queries.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { text } from '../../common/text/text.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { checkDelivery } from './checker.ts';
import { orderIdIn } from './harness.ts';
import { stream } from './tables.ts';

export interface Loss {
  /** The order whose message was lost. */
  readonly id: string;
  readonly restart: Fault;
  /** The first command that sent the message again after the restart. */
  readonly resent: Operation | undefined;
  /** How long the run continued after the restart, formatted. */
  readonly waited: string;
}

/** Finds a message that was in the stream before the broker restarted, and was gone afterward. */
export function lossIn(run: RunModel): Loss | undefined {
  const [restart] = run.faultsOf('restart-empty');
  if (!restart) return undefined;
  const gone = changesOf(run.received).find(
    ({ state }) => state.key.startsWith(`${stream}/`) && state.value === null && state.cause === 'seen',
  );
  if (!gone?.before) return undefined;
  const id = orderIdIn(gone.before);
  const resent = run
    .named('redis.xadd')
    .find((one) => mentionsId(one, id) && succeeded(one) && endOf(one) > gone.state.time);
  return { id, restart: restart.begin, resent, waited: formatDuration(run.end - gone.state.time) };
}

/** A producer might resend later than the scene waits, so the verdict states how long it waited. */
export function checkAfterDataLoss(events: readonly HistoryEvent[]): CheckResult {
  const result = checkDelivery(events);
  const loss = lossIn(runModelOf(events));
  if (result.name !== 'missing-effect' || !loss || !result.ids?.includes(loss.id)) return result;
  const sentence = text(
    `${loss.id} was committed, but its stock was still not deducted when the run ended, ${loss.waited} after the broker restarted.`,
    `${loss.id} 下单成功了，但直到运行结束（broker 重启 ${loss.waited} 后），库存仍然没有出库。`,
  );
  return { ...result, sentence };
}
