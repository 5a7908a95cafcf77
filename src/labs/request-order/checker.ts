/** Whether each line of the cart is as its last change left it, and which change came too late. */

import { blame } from '../../checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../checkers/core/check-result.ts';
import { type Operation, type Operations, operationsOf } from '../../checkers/core/operations.ts';
import { changesOf, commandOf, lastStates } from '../../checkers/core/row-changes.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { changeIn, lineIn } from './cart.ts';
import type { Change } from './naive.ts';

/** A change, and the request that was answered with success; undefined: nobody knows whether it was sent. */
export interface SentChange {
  readonly change: Change;
  readonly sending: Operation | undefined;
}

/** The changes of each key that were asked for, in the order of their versions: each once, however often it was sent. */
export function sentChanges(operations: Operations): Map<string, SentChange[]> {
  const sent = new Map<string, Map<number, SentChange>>();
  for (const operation of operations.values()) {
    const change = changeIn(operation.invoke);
    if (!change) continue;
    const versions = sent.get(change.key) ?? new Map<number, SentChange>();
    sent.set(change.key, versions);
    const sending = operation.completion?.type === 'ok' ? operation : undefined;
    versions.set(change.version, { change, sending: versions.get(change.version)?.sending ?? sending });
  }
  const inOrder = (versions: Map<number, SentChange>): SentChange[] =>
    [...versions.values()].toSorted((a, b) => a.change.version - b.change.version);
  return new Map([...sent].map(([key, versions]) => [key, inOrder(versions)]));
}

export function checkCart(events: readonly HistoryEvent[]): CheckResult {
  const operations = operationsOf(events);
  const last = new Map(lastStates(events).map((state) => [state.key, lineIn(state)?.quantity]));
  const sent = [...sentChanges(operations)].filter(([, changes]) => changes.some(({ sending }) => sending));
  if (sent.length === 0) return inconclusive('nothing-sent', text('No change was sent.', '一次变更也没有发出。'));
  for (const [key, changes] of sent) {
    const certain = changes.findLastIndex(({ sending }) => sending);
    const is = last.get(`entry/${key}`) ?? null;
    // Of those after it nobody knows whether they were done.
    if (changes.slice(certain).some(({ change }) => change.quantity === is)) continue;
    return wrong(events, operations, changes[certain] as Required<SentChange>, is);
  }
  return passed('last-change-kept', right(sent.map(([, changes]) => changes)));
}

function right(sent: readonly (readonly SentChange[])[]): Text {
  const [one] = sent;
  const final = one?.at(-1)?.change;
  if (sent.length > 1 || !final)
    return text(
      `All ${sent.length} lines are as their last changes left them.`,
      `${sent.length} 行都停在各自最后一次变更的结果上。`,
    );
  const { key, version, quantity } = final;
  return quantity === null
    ? text(`${key} is out of the cart, as change ${version} says.`, `${key} 不在购物车里，和第 ${version} 次变更一致。`)
    : text(
        `The cart has ${quantity} of ${key}, as change ${version} says.`,
        `购物车里有 ${quantity} 个 ${key}，和第 ${version} 次变更一致。`,
      );
}

/** Names the change that was written last although it is not the last. */
function wrong(
  events: readonly HistoryEvent[],
  operations: Operations,
  { change: { key, version, quantity }, sending }: SentChange,
  is: unknown,
): CheckResult {
  const wanted =
    quantity === null ? text('took it out', '已把它删除') : text(`made it ${quantity}`, `把它改成 ${quantity} 个`);
  const found =
    is === null ? text('the cart has none', '购物车里却没有') : text(`the cart has ${is}`, `购物车里却有 ${is} 个`);
  const late = changesOf(events).findLast(({ state }) => state.key === `entry/${key}`)?.state;
  const done = sending?.completion?.time ?? 0;
  const madeAt = late ? timeOf(late) : 0;
  const command = late && commandOf(operations, late);
  const proof = {
    operations: [sending?.invoke.op, command?.invoke.parent].filter((op) => op !== undefined),
    interval: { from: Math.min(done, madeAt || done), to: Math.max(done, madeAt) },
  };
  const violated = {
    outcome: 'violated',
    name: 'last-change-lost',
    sentence: text(
      `${key}: change ${version} ${wanted.en}, but ${found.en}.`,
      `${key}：第 ${version} 次变更${wanted['zh-cn']}，${found['zh-cn']}。`,
    ),
  } as const;
  const older =
    late &&
    sentChanges(operations)
      .get(key)
      ?.find(({ change }) => change.quantity === is)?.change;
  if (!late || !older || madeAt < done) {
    const cause = text(
      `The request was answered with success, but the database has nothing of it.`,
      `请求得到的答复是成功，数据库里却没有它的结果。`,
    );
    return { ...violated, cause, ...proof, ...(sending ? blame(operations, sending.invoke.op) : {}) };
  }
  const after = formatDuration(madeAt - done);
  const cause = text(
    `Change ${version} was done, and ${after} later ${late.by} wrote change ${older.version} over it: whatever comes last is taken for the newest.`,
    `第 ${version} 次变更完成 ${after} 之后，${late.by} 又写下了第 ${older.version} 次变更：谁来得晚，谁就被当成最新的。`,
  );
  return { ...violated, cause, ...proof, ...(command ? blame(operations, command.invoke.op) : {}) };
}

/** When a row became so, as near as the server tells. */
export function timeOf({ since, time }: ServerState): number {
  return since ?? time;
}
