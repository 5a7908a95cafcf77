/** Builds the rows for server state that no command accounts for, such as lock waits, elections and expirations. */

import * as v from 'valibot';
import type { ServerState } from '../../../src/common/protocol/history.ts';
import { fieldOf, isStreamSummary, parseRow, rowIdOf, tableOf } from '../../../src/common/run-model/json-rows.ts';
import type { Change } from '../../../src/common/run-model/model-types.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { changeText, weightOfChange } from './change-text.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { beginsLeadership } from './leaders.ts';
import { mentions, phrase, scalarText, withColon } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

const blocker = v.object({ prepared: v.optional(v.string()), name: v.nullish(v.string()) });
const lockWaits = v.pipe(
  v.string(),
  v.parseJson(),
  v.array(v.object({ for: v.string(), blockedBy: v.optional(v.array(blocker), []) })),
);

const roles = new Map([
  ['leader', text('is the leader', '是主节点')],
  ['follower', text('is a follower', '是从节点')],
  ['undecided', text('has no leader', '没有主节点')],
]);

/** Returns the row for a change or a reading. The list is empty if the event is routine and not cited. */
export function stateRows(run: RunIndex, change: Change): DraftRow[] {
  const { index, time, service, key, value, by } = change.state;
  const requestId = run.requests.mentionedIn(`${key} ${value ?? change.before}`);
  const [label, weight] = describe(run, change, requestId);
  if (weight === undefined && !run.cited.has(index)) return [];
  const row = draftRow({
    id: `event-${index}`,
    time,
    from: service,
    label,
    events: [index],
    requestId,
    weight: weight ?? weights.detail,
  });
  if (by) return [{ ...row, label: text('commits', '提交'), changes: [change] }];
  if (tableOf(key) !== 'waiting' || !run.model.client(rowIdOf(key))) return [row];
  // A wait may already be over when it is reported, so use the server's own timestamp.
  const { since = time, cause } = change.state;
  return [{ ...row, from: rowIdOf(key), time: cause === 'waiting' ? Math.min(since, time) : time }];
}

function describe(run: RunIndex, change: Change, requestId: string): readonly [label: Text, weight?: number] {
  const { key, value, cause, by } = change.state;
  if (key === 'standing')
    return [
      roles.get(value ?? '') ?? text('is unreachable', '无法访问'),
      value === 'leader' ? weights.result : weights.bookkeeping,
    ];
  if (isStreamSummary(value)) {
    const pending = value?.match(/"deliveries"/g)?.length ?? 0;
    return [text(`unacknowledged messages: ${pending}`, `未确认的消息：${pending} 条`)];
  }
  switch (tableOf(key)) {
    case 'waiting':
      return value === null
        ? [text('stops waiting for the lock', '不再等锁')]
        : [waitText(value, cause === 'seen'), weights.problem];
    case 'prepared':
      if (value !== null) return [phrase(requestId, text('still prepared (in doubt)', '仍处于预备状态（未决）'))];
      return [phrase(requestId, text('no longer prepared', '不再处于预备状态'))];
    case 'overdue':
      return value
        ? [withColon(text('lease expired, still listed', '租约已过期，仍在列表中'), scalarText(value)), weights.result]
        : [text('no expired leases', '没有过期的租约')];
    case 'owner':
      return [
        text(`table ${rowIdOf(key)} belongs to ${scalarText(value)}`, `${rowIdOf(key)} 表属于 ${scalarText(value)}`),
      ];
  }
  const checks = fieldOf(parseRow(value ?? ''), 'checks');
  if (cause === 'given up')
    return [
      text(`gives up on ${requestId} after ${checks} checks`, `回查 ${checks} 次后放弃 ${requestId}`),
      weights.problem,
    ];
  if (cause === 'checked') return [text(`status check ${checks} for ${requestId}`, `第 ${checks} 次回查 ${requestId}`)];
  const label = changeText(run, change);
  return [
    mentions(label, requestId) ? label : withColon(requestId, label),
    by || cause === 'expired' ? weightOfChange(run, change) : weights.bookkeeping,
  ];
}

function waitText(value: string, isStillWaiting: boolean): Text {
  const parsed = v.safeParse(lockWaits, value);
  const [wait] = parsed.success ? parsed.output : [];
  const [holder] = wait?.blockedBy ?? [];
  const target = wait?.for.includes('/') ? scalarText(wait.for) : '';
  const name = scalarText(holder?.name);
  return phrase(
    isStillWaiting ? text('still waits for', '仍在等待') : text('waits for', '等待'),
    target || text('a lock', '锁'),
    holder?.prepared !== undefined
      ? text('(locked by a prepared transaction)', '（被预备事务锁住）')
      : name && text(`(held by ${name})`, `（由 ${name} 持有）`),
  );
}

/**
 * Returns the rows for changes that no command caused directly. If a healthy member of a consensus cluster only applies
 * a write that another member accepted, the event is added to that write's row instead.
 */
export function unattributedRows(run: RunIndex, commands: readonly DraftRow[]): DraftRow[] {
  const changes = run.states.flatMap((state) =>
    beginsLeadership(run, state)
      ? { state, before: null }
      : (!run.model.causeOf(state) && run.model.changeOf(state)) || [],
  );
  const valueId = ({ service, key, value }: ServerState): string =>
    `${run.model.service(service)?.kind} ${key} ${value}`;
  const clusterMembers = new Set(run.model.statesOf('standing').map(({ service }) => service));
  const values = new Map(
    run.states.filter(({ service }) => clusterMembers.has(service)).map((state) => [state.index, valueId(state)]),
  );
  const writes = Map.groupBy(commands, ({ events }) => values.get(events[0] ?? -1));
  return changes.flatMap((change) => {
    const { service, time, index } = change.state;
    const write = writes.get(valueId(change.state))?.findLast((row) => row.time <= time);
    if (!write || run.model.faults.some(({ target, from }) => target === service && from < time))
      return stateRows(run, change);
    write.events.push(index);
    return [];
  });
}
