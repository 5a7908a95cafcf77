/** Checks that only reserved money is paid or released, and that every reservation is eventually resolved. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import type { Operation } from '../../common/run-model/operations.ts';
import { succeeded } from '../../common/run-model/operations.ts';
import { type Change, changesOf, operationOf } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatMoney } from '../../common/text/money.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { text } from '../../common/text/text.ts';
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
  const run = runModelOf(events);
  const { short, taken } = findOverdraw(run);
  if (!short) {
    return passed(
      'reservations-covered',
      text("No order used another order's reserved money.", '谁也没有动过别的订单预留的钱。'),
    );
  }
  const { owner, balance, reserved } = accountIn(short.state) as Account;
  const [free, aside, at] = [formatMoney(balance), formatMoney(reserved), formatInstant(short.state.time)];
  const sentence = text(
    `At ${at.en}, account '${owner}' had ${aside} reserved and ${free} available. More money was paid or released than had been reserved.`,
    `在${at['zh-cn']}时，${owner} 的预留成了 ${aside}，可用余额 ${free}：扣减或释放的金额超过了预留的金额。`,
  );
  return violated('reservation-overdrawn', sentence, {
    ...blameWrites(run, (taken ?? short).state),
    interval: { from: short.state.time, to: short.state.time },
  });
}

/** A change that a branch made to the reserved amount. Money is in cents. */
interface Move extends Change {
  readonly by: Operation;
  readonly branch: string;
  readonly amount: number;
}

/** Skips the changes that cannot be attributed to a branch. */
function movesIn(run: RunModel, changes: readonly Change[]): Move[] {
  return changes.flatMap((change) => {
    const by = operationOf(run.operations, change.state);
    const branch = by && branchOf(by);
    return by && branch !== undefined ? { ...change, by, branch, amount: reservedBy(change) } : [];
  });
}

/**
 * Finds the first change that left an account with a negative reserved amount, and the first time that a branch paid or
 * released more money than it had reserved.
 */
export function findOverdraw(run: RunModel): { short: Change | undefined; taken: Move | undefined } {
  const changes = changesOf(run.received).filter(({ state }) => accountIn(state));
  const short = changes.find(({ state }) => reservedIn(state) < 0);
  const held = new Map<string, number>();
  const taken = movesIn(run, short ? changes : []).find(({ branch, amount }) => {
    const left = (held.get(branch) ?? 0) + amount;
    held.set(branch, left);
    return amount < 0 && left < 0;
  });
  return { short, taken };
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
  const changes = changesOf(events).filter(({ state }) => state.key === oldest.state.key);
  const failed = servedBy('account-service', run, oldest.id).findLast((one) => !succeeded(one));
  const blamed = accountIn(oldest.state)
    ? blameLeftover(run, changes)
    : failed && blameOperation(run, failed.invoke.op);
  return { ...result, ...blamed };
}

/** Returns how much a change added to the reserved amount, in cents. */
export function reservedBy({ state, before }: Change): number {
  return reservedIn(state) - (before === null ? 0 : JSON.parse(before).reserved);
}

/** Blames the last reservation of the first branch that still has money reserved after an account's `changes`. */
function blameLeftover(run: RunModel, changes: readonly Change[]): Proof | undefined {
  const open = new Map<string, { readonly left: number; readonly reservation: ServerState | undefined }>();
  for (const { branch, amount, state } of movesIn(run, changes)) {
    const held = open.get(branch);
    const left = (held?.left ?? 0) + amount;
    if (left > 0) open.set(branch, { left, reservation: amount > 0 ? state : held?.reservation });
    else open.delete(branch);
  }
  const [oldest] = open.values();
  return oldest?.reservation && blameWrites(run, oldest.reservation);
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
