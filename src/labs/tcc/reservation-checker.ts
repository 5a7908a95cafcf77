/** Checks that only reserved money is paid or released, and that every reservation is eventually resolved. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import type { Operation, Operations } from '../../common/run-model/operations.ts';
import { type Change, changesOf, operationOf } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatMoney } from '../../common/text/money.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { type Text, text } from '../../common/text/text.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { blameOperation, blameWrites } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, type Proof, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { checkUnfinished, findUnfinished, type OpenItem } from '../../engine/checkers/transactions/unfinished-work.ts';

/** Money is in cents. */
interface Account {
  readonly owner: string;
  readonly balance: number;
  readonly reserved: number;
}

function accountIn(state: ServerState): Account | undefined {
  return rowOf<Account>('account', state);
}

/** Returns an account's total: the available balance plus the reserved amount. */
export function moneyIn(state: ServerState): number | undefined {
  const account = accountIn(state);
  return account && account.balance + account.reserved;
}

/** Checks that the amount paid or released never exceeds the amount reserved in any observed server state. */
export function checkReservations(events: readonly HistoryEvent[]): CheckResult {
  const changes = changesOf(events).filter(({ state }) => accountIn(state));
  const short = changes.find(({ state }) => reservedIn(state) < 0);
  if (!short) {
    return passed(
      'reservations-covered',
      text("No order used another order's reserved money.", '谁也没有动过别的订单预留的钱。'),
    );
  }
  const { owner, balance, reserved } = accountIn(short.state) as Account;
  const [free, aside, at] = [formatMoney(balance), formatMoney(reserved), formatInstant(short.state.time)];
  const run = runModelOf(events);
  const overdraw = firstOverdraw(run.operations, changes);
  const sentence = text(
    `At ${at.en}, account '${owner}' had ${aside} reserved and ${free} available. More money was paid or released than had been reserved.`,
    `在${at['zh-cn']}时，${owner} 的预留成了 ${aside}，可用余额 ${free}：扣减或释放的金额超过了预留的金额。`,
  );
  return violated('reservation-overdrawn', sentence, {
    cause: overdraw && causeOf(overdraw),
    ...blameWrites(run, (overdraw?.change ?? short).state),
    interval: { from: short.state.time, to: short.state.time },
  });
}

export interface Overdraw {
  readonly change: Change;
  readonly by: Operation;
  /** The branch that paid or released the money. */
  readonly branch: string;
  /** Money is in cents. */
  readonly amount: number;
}

/**
 * Finds the first time that a branch paid or released more money than it had reserved. Balance changes that cannot be
 * attributed to a branch are skipped.
 */
export function firstOverdraw(operations: Operations, changes: readonly Change[]): Overdraw | undefined {
  const held = new Map<string, number>();
  for (const change of changes) {
    const by = operationOf(operations, change.state);
    const branch = by && branchOf(by);
    if (!by || branch === undefined) continue;
    const moved = reservedBy(change);
    const left = (held.get(branch) ?? 0) + moved;
    if (moved < 0 && left < 0) return { change, by, branch, amount: -moved };
    held.set(branch, left);
  }
  return undefined;
}

function causeOf({ by, branch, amount }: Overdraw): Text {
  const { process, operation } = by.invoke;
  const formatted = formatMoney(amount);
  return text(
    `${process}'s '${operation}' operation deducted ${formatted}, which ${branch} had not reserved.`,
    `${process} 为 ${branch} 执行 ${operation}，从预留里拿走了 ${formatted}，可 ${branch} 并没有预留这笔钱。`,
  );
}

/**
 * Checks that no reservation or order is unresolved at the end of the run. If several are unresolved, the verdict
 * describes the oldest.
 */
export function checkOpenReservations(events: readonly HistoryEvent[]): CheckResult {
  const result = checkUnfinished(events, leftIn);
  const [oldest] = findUnfinished(events, leftIn);
  if (!oldest) return result;
  const run = runModelOf(events);
  const explanation = accountIn(oldest.state)
    ? explainLeftover(
        run,
        changesOf(events).filter(({ state }) => state.key === oldest.state.key),
      )
    : neverAnswered(run, oldest.id);
  return { ...result, ...explanation };
}

/** Returns how much a change added to the reserved amount, in cents. */
export function reservedBy({ state, before }: Change): number {
  return reservedIn(state) - (before === null ? 0 : JSON.parse(before).reserved);
}

/** Blames the last reservation of the first branch that still has money reserved after an account's `changes`. */
function explainLeftover(run: RunModel, changes: readonly Change[]): Proof {
  const open = new Map<string, { left: number; readonly reservations: ServerState[] }>();
  for (const change of changes) {
    const by = operationOf(run.operations, change.state);
    const branch = by && branchOf(by);
    if (branch === undefined) continue;
    const held = open.get(branch) ?? { left: 0, reservations: [] };
    const moved = reservedBy(change);
    held.left += moved;
    if (moved > 0) held.reservations.push(change.state);
    if (held.left > 0) open.set(branch, held);
    else open.delete(branch);
  }
  const [oldest] = open;
  if (!oldest) return {};
  const [branch, { reservations }] = oldest;
  const last = reservations.at(-1);
  const by = last && operationOf(run.operations, last);
  if (!by) return {};
  const blamed = blameWrites(run, last);
  if (reservations.length === 1) return { ...blamed, ...cancelledBefore(run, by) };
  const { process, operation, time } = by.invoke;
  const at = formatInstant(time);
  return {
    ...blamed,
    cause: text(
      `${process}'s '${operation}' operation at ${at.en} reserved money for ${branch} again, although the order already had a reservation.`,
      `${branch} 已经预留过了，${process} 在${at['zh-cn']}执行的 ${operation} 却再次为它预留了一笔钱。`,
    ),
  };
}

/** Explains a violation in which the service reported a branch as canceled but left its money reserved. */
function cancelledBefore(run: RunModel, by: Operation): Proof {
  const branch = branchOf(by);
  if (branch === undefined) return {};
  const { process, operation } = by.invoke;
  const cancelled = servedBy(process, run, branch).find(
    ({ invoke, completion }) => invoke.operation === 'cancel' && completion?.type === 'ok',
  );
  if (!cancelled?.completion) return {};
  const at = formatInstant(cancelled.completion.time);
  if (by.completion && by.completion.time < cancelled.invoke.time) {
    return {
      cause: text(
        `${process} acknowledged the cancellation of ${branch} at ${at.en}, but money that it had reserved earlier stayed reserved.`,
        `${process} 在${at['zh-cn']}返回 ${branch} 取消成功，但此前预留的钱没有全部释放。`,
      ),
    };
  }
  return {
    cause: text(
      `${process}'s '${operation}' operation reserved money for a rolled-back order, ${branch}. The cancellation was acknowledged at ${at.en}, so the money will never be released.`,
      `这是 ${branch} 的 ${operation} 预留的，可 ${process} 在${at['zh-cn']}就已返回 ${branch} 取消成功，这笔钱再也不会被释放。`,
    ),
  };
}

/** Explains a violation in which an order cannot finish because calls to the account service keep failing. */
function neverAnswered(run: RunModel, branch: string): Proof {
  const failed = servedBy('account-service', run, branch).filter(({ completion }) => completion?.type !== 'ok');
  const last = failed.at(-1);
  if (!last) return {};
  const { operation, op, process } = last.invoke;
  const error = last.completion?.error ?? '';
  return {
    cause: text(
      `The order's '${operation}' request keeps failing in ${process}, so the coordinator has to retry forever: ${error}`,
      `${process} 执行这笔订单的 ${operation} 一直失败，协调者只能不断重试：${error}`,
    ),
    ...blameOperation(run, op),
  };
}

function leftIn(state: ServerState): OpenItem | undefined {
  const account = accountIn(state);
  if (account && account.reserved > 0) {
    const formatted = formatMoney(account.reserved);
    return { id: account.owner, what: text(`${formatted} reserved`, `预留的 ${formatted}`) };
  }
  const begun = rowOf<{ id: string; state: string }>('tcc_log', state);
  return begun && begun.state !== 'ended' ? { id: begun.id, what: text('an open order', '未结束的订单') } : undefined;
}

function reservedIn(state: ServerState): number {
  return accountIn(state)?.reserved ?? 0;
}

/** Returns the requests that a process received for a branch, in order. */
export function servedBy(process: string, run: RunModel, branch: string): Operation[] {
  return [...run.operations.values()].filter((one) => one.process === process && branchOf(one) === branch);
}

/** Returns the branch ID in a request to a participant. */
export function branchOf({ invoke }: Operation): string | undefined {
  const { branch } = (invoke.value ?? {}) as { readonly branch?: unknown };
  return typeof branch === 'string' ? branch : undefined;
}
