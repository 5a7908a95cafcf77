/** Checks that every cart item reflects its latest change, and identifies any change that was applied too late. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { Operation, Operations } from '../../common/run-model/operations.ts';
import { changesOf, writtenAt } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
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
  return passed(
    'last-change-kept',
    text('Each cart item reflects its latest change.', '购物车里每件商品都与最后一次变更一致。'),
  );
}

/** Compares what Ann last asked for with the quantity in her cart. */
export function consequenceOf({ key, quantity }: Change, actual: unknown): Text {
  const intent =
    quantity === null
      ? text(`Ann removed '${key}'`, `Ann 删除了 ${key}`)
      : text(`Ann set the quantity of '${key}' to ${quantity}`, `Ann 把 ${key} 改成了 ${quantity} 个`);
  const { en, 'zh-cn': zh } = intent;
  if (actual === null)
    return quantity === null
      ? text(`${en}, and it stayed out of her cart.`, `${zh}，它没有再回到购物车里。`)
      : text(`${en}, but it is not in her cart.`, `${zh}，购物车里却没有它。`);
  if (actual === quantity) return text(`${en}, and her cart shows that quantity.`, `${zh}，购物车里的数量与之一致。`);
  if (quantity === null) return text(`${en}, but it ended up in her cart anyway.`, `${zh}，它最后却还在购物车里。`);
  const shown = JSON.stringify(actual);
  return text(`${en}, but her cart still contains ${shown}.`, `${zh}，购物车里却还有 ${shown} 个。`);
}

/** Blames the older change that overwrote a lost one or, failing that, the request that did not store it. */
function lostChangeResult(run: RunModel, { change, sending }: SentChange, actual: unknown): CheckResult {
  const { key, quantity } = change;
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
  const sentence = consequenceOf(change, actual);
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
  return violated('last-change-lost', sentence, { ...proof, ...blame(run.operations, command?.op) });
}
