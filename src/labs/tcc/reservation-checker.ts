/** What is set aside in the accounts: nothing is given back or paid that was not, and all of it comes to an end. */

import { blame, blameCommands } from '../../checkers/core/blame.ts';
import { type CheckResult, passed } from '../../checkers/core/check-result.ts';
import { lastCommandOf, type Operation, type Operations, operationsOf } from '../../checkers/core/operations.ts';
import { type Change, changesOf, commandOf, operationOf } from '../../checkers/core/row-changes.ts';
import { checkUnfinished, findUnfinished, type OpenItem } from '../../checkers/transactions/unfinished-work.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { formatMoney } from '../../protocol/money.ts';
import { type Text, text } from '../../protocol/text.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';

/** Cents. */
interface Account {
  readonly owner: string;
  readonly balance: number;
  readonly reserved: number;
}

function accountIn(state: ServerState): Account | undefined {
  return rowOf<Account>('account', state);
}

/** All that is in an account, whether its owner can spend it or not. */
export function moneyIn(state: ServerState): number | undefined {
  const account = accountIn(state);
  return account && account.balance + account.reserved;
}

/** Judges by the servers' word whether ever more was given back, or paid, than was set aside. */
export function checkReservations(events: readonly HistoryEvent[]): CheckResult {
  const changes = changesOf(events).filter(({ state }) => accountIn(state));
  const short = changes.find(({ state }) => reservedIn(state) < 0);
  if (!short) {
    return passed(
      'reservations-covered',
      text('No order touched money that was reserved for another.', '谁也没有动过别的订单预留的钱。'),
    );
  }
  const operations = operationsOf(events);
  const { owner, balance, reserved } = accountIn(short.state) as Account;
  const [free, aside, at] = [formatMoney(balance), formatMoney(reserved), formatDuration(short.state.time)];
  const taken = firstOfNothing(operations, changes);
  const guilty = commandOf(operations, (taken?.change ?? short).state);
  return {
    outcome: 'violated',
    name: 'reservation-overdrawn',
    sentence: text(
      `At ${at} ${owner} has ${aside} reserved and ${free} to spend: more was taken out of the reserve than was put in.`,
      `${at} 时，${owner} 的预留成了 ${aside}，可用余额 ${free}：拿走的比预留的还多。`,
    ),
    ...(taken ? { cause: causeOf(taken) } : {}),
    ...blameCommands(operations, guilty),
    interval: { from: short.state.time, to: short.state.time },
  };
}

interface Taken {
  readonly change: Change;
  readonly by: Operation;
  /** The branch in whose name it was taken. */
  readonly branch: string;
  /** Cents. */
  readonly amount: number;
}

/** The first that was taken in the name of a branch that had not so much set aside, as far as the history tells who asked. */
function firstOfNothing(operations: Operations, changes: readonly Change[]): Taken | undefined {
  const held = new Map<string, number>();
  for (const change of changes) {
    const by = operationOf(operations, change.state);
    const branch = by && branchOf(by);
    if (!by || branch === undefined) continue;
    const moved = reservedIn(change.state) - (change.before === null ? 0 : JSON.parse(change.before).reserved);
    const left = (held.get(branch) ?? 0) + moved;
    if (moved < 0 && left < 0) return { change, by, branch, amount: -moved };
    held.set(branch, left);
  }
  return undefined;
}

function causeOf({ by, branch, amount }: Taken): Text {
  const { process, operation } = by.invoke;
  const much = formatMoney(amount);
  return text(
    `${process}'s ${operation} of ${branch} took ${much} out, but ${branch} had not reserved that.`,
    `${process} 为 ${branch} 执行 ${operation}，从预留里拿走了 ${much}，可 ${branch} 并没有预留这笔钱。`,
  );
}

/** Judges by the servers' last word whether something is left that has no end, and says who has seen to it. */
export function checkOpenReservations(events: readonly HistoryEvent[]): CheckResult {
  const result = checkUnfinished(events, leftIn);
  const [oldest] = findUnfinished(events, leftIn);
  if (!oldest) return result;
  const operations = operationsOf(events);
  const explanation = accountIn(oldest.state)
    ? cancelledBefore(operations, operationOf(operations, oldest.state))
    : neverAnswered(operations, oldest.id);
  return { ...result, ...explanation };
}

/** What is set aside was cancelled before. */
function cancelledBefore(operations: Operations, by: Operation | undefined): Partial<CheckResult> {
  const branch = by && branchOf(by);
  if (!by || branch === undefined) return {};
  const { process, operation } = by.invoke;
  const cancelled = servedBy(process, operations, branch).find(
    ({ invoke, completion }) => invoke.operation === 'cancel' && completion?.type === 'ok',
  );
  if (!cancelled?.completion) return {};
  const at = formatDuration(cancelled.completion.time);
  return {
    cause: text(
      `The ${operation} of ${branch} reserved it, though ${process} had answered at ${at} that ${branch} is cancelled. So nobody will come back for it.`,
      `这是 ${branch} 的 ${operation} 预留的，可 ${process} 在 ${at} 就答复说 ${branch} 已经取消：不会再有人来过问了。`,
    ),
  };
}

/** The account service does not answer what it is asked for, however often. */
function neverAnswered(operations: Operations, branch: string): Partial<CheckResult> {
  const failed = servedBy('account-service', operations, branch).filter(({ completion }) => completion?.type !== 'ok');
  const last = failed.at(-1);
  if (!last) return {};
  const { operation, op, process } = last.invoke;
  const error = last.completion?.error ?? '';
  return {
    cause: text(
      `${process} refuses its ${operation}, so the coordinator has to ask for ever: ${error}`,
      `${process} 一直不执行它的 ${operation}，协调者只能一直重试：${error}`,
    ),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
  };
}

function leftIn(state: ServerState): OpenItem | undefined {
  const account = accountIn(state);
  if (account && account.reserved > 0) {
    const much = formatMoney(account.reserved);
    return { id: account.owner, what: text(`${much} reserved`, `预留的 ${much}`) };
  }
  const begun = rowOf<{ id: string; state: string }>('tcc_log', state);
  return begun && begun.state !== 'ended'
    ? { id: begun.id, what: text('an order that was never ended', '没有了结的订单') }
    : undefined;
}

function reservedIn(state: ServerState): number {
  return accountIn(state)?.reserved ?? 0;
}

/** What a process was asked for about a branch, in order. */
export function servedBy(process: string, operations: Operations, branch: string): Operation[] {
  return [...operations.values()].filter((one) => one.invoke.process === process && branchOf(one) === branch);
}

/** What a participant is asked for is about a branch. */
export function branchOf({ invoke }: Operation): string | undefined {
  const { branch } = (invoke.value ?? {}) as { readonly branch?: unknown };
  return typeof branch === 'string' ? branch : undefined;
}
