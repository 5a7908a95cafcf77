/** Checks that every cart item reflects its latest change, and identifies any change that was applied too late. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { Operation, Operations } from '../../common/run-model/operations.ts';
import { changesOf, writtenAt } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatElapsed } from '../../common/text/run-times.ts';
import { type Text, text } from '../../common/text/text.ts';
import { blame } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { linearize } from '../../engine/checkers/core/model/linearize.ts';
import { changeIn, lineIn } from './cart.ts';
import { cartModel } from './model.ts';
import type { Change } from './naive.ts';

/**
 * A cart change and the request that sent it. If no request was acknowledged, `sending` is undefined and the change may
 * or may not have been delivered.
 */
export interface SentChange {
  readonly change: Change;
  readonly sending: Operation | undefined;
}

/** Returns the requested changes for each key, deduplicated and sorted by version. */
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
  const run = runModelOf(events);
  const sent = [...sentChanges(run.operations)].filter(([, changes]) => changes.some(({ sending }) => sending));
  if (sent.length === 0) return inconclusive('nothing-sent', text('No changes were sent.', '一次变更也没有发出。'));
  for (const { id = '', initial, calls, final } of cartModel.read(run)) {
    // Only the final quantity matters here, not the moment at which each change was saved.
    const untimed = calls.map((call) => ({ ...call, request: { ...call.request, isUnsaved: false } }));
    const latest = new Map(sent).get(id)?.findLast(({ sending }) => sending);
    if (latest && linearize(cartModel, { initial, calls: untimed, final }) === 'none')
      return lostChangeResult(run, latest, final?.quantity);
  }
  return passed('last-change-kept', successSentence(sent.map(([, changes]) => changes)));
}

function successSentence(sent: readonly (readonly SentChange[])[]): Text {
  const [one] = sent;
  const final = one?.at(-1)?.change;
  if (sent.length > 1 || !final)
    return text(
      `All ${sent.length} cart items reflect their latest changes.`,
      `${sent.length} 行都与各自的最后一次变更一致。`,
    );
  const { key, version, quantity } = final;
  return quantity === null
    ? text(
        `The cart does not contain '${key}', as expected after change ${version}.`,
        `${key} 不在购物车里，和第 ${version} 次变更一致。`,
      )
    : text(
        `The quantity of '${key}' is ${quantity}, as expected after change ${version}.`,
        `购物车里有 ${quantity} 个 ${key}，和第 ${version} 次变更一致。`,
      );
}

/** Builds the verdict for a lost change, naming the older change that overwrote it, if any. */
function lostChangeResult(
  run: RunModel,
  { change: { key, version, quantity }, sending }: SentChange,
  actual: unknown,
): CheckResult {
  const wanted =
    quantity === null
      ? text(`removed '${key}'`, '已把它删除')
      : text(`set the quantity of '${key}' to ${quantity}`, `把它改成 ${quantity} 个`);
  const found =
    actual === null
      ? text('the item is not in the cart', '购物车里却没有')
      : text(`the cart shows a quantity of ${actual}`, `购物车里却有 ${actual} 个`);
  const writes = changesOf(run.received).flatMap(({ state }) => (state.key === `entry/${key}` ? state : []));
  const late = writes.at(-1);
  const madeAt = late ? writtenAt(late) : 0;
  const acknowledged = sending?.completion?.time ?? 0;
  const stored = writes.findLast(
    (state) =>
      lineIn(state)?.quantity === quantity &&
      writtenAt(state) >= (sending?.invoke.time ?? 0) &&
      state.transaction !== late?.transaction,
  );
  // A change can be stored and overwritten before its acknowledgment reaches the shop.
  const done = stored && madeAt < acknowledged ? writtenAt(stored) : acknowledged;
  const command = late && run.writeOf(late);
  const proof = {
    operations: [sending?.invoke.op, command?.invoke.parent].filter((op) => op !== undefined),
    interval: { from: Math.min(done, madeAt || done), to: Math.max(done, madeAt) },
  };
  const sentence = text(
    `Change ${version} ${wanted.en}, but ${found.en}.`,
    `${key}：第 ${version} 次变更${wanted['zh-cn']}，${found['zh-cn']}。`,
  );
  const older =
    late &&
    sentChanges(run.operations)
      .get(key)
      ?.find(({ change }) => change.quantity === actual)?.change;
  if (!late || !older || madeAt < done) {
    const cause = text(
      `The request was acknowledged, but the change is not in the database.`,
      `请求返回了成功，数据库里却没有这次变更。`,
    );
    return violated('last-change-lost', sentence, { cause, ...proof, ...blame(run.operations, sending?.invoke.op) });
  }
  const after = formatElapsed('… after', done, madeAt);
  const cause = text(
    `${late.by} overwrote change ${version} with change ${older.version}, ${after.en} change ${version} completed. The last write wins, even if it carries an older change.`,
    `第 ${version} 次变更完成${after['zh-cn']}，${late.by} 又写下了第 ${older.version} 次变更：谁来得晚，谁就被当成最新的。`,
  );
  return violated('last-change-lost', sentence, { cause, ...proof, ...blame(run.operations, command?.op) });
}
