/** Checks that money is neither created nor lost, by summing all balances after each database transaction. */

import type { HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import type { Operation } from '../../../common/run-model/operations.ts';
import { type Change, changesOf, rowId } from '../../../common/run-model/row-changes.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { formatMoney } from '../../../common/text/money.ts';
import { formatInstant } from '../../../common/text/run-times.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { commandPhrase } from '../../../common/verdicts/display-names.ts';
import { blameWrites } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../core/check-result.ts';

/** Lab-specific rules for reading account balances from a history. */
export interface Money {
  /** Returns a row's amount in whole cents, including reserved and in-transit funds, or undefined for other rows. */
  held(state: ServerState): number | undefined;
  /**
   * Whether the total must be correct after every database transaction. By default, only the final total is checked,
   * because money can be in transit between services.
   */
  readonly throughout?: boolean;
}

/** The changes made by one database transaction. */
export interface CommitTotal {
  readonly changes: readonly Change[];
  /** The sum of all balances after the transaction, in cents. */
  readonly total: number;
}

export interface Conservation {
  /** The sum of all balances before the first operation, in cents. Undefined if there are no balances. */
  readonly start: number | undefined;
  readonly points: readonly CommitTotal[];
  /**
   * The commit that caused the imbalance, if any. By default, commits before the last correct total are ignored,
   * because any missing money was only in transit. The first remaining commit that produced the final total is
   * selected. If `throughout` is set, the first commit that produced an incorrect total is selected instead.
   */
  readonly wrong: CommitTotal | undefined;
}

export function trackTotals(events: readonly HistoryEvent[], money: Money): Conservation {
  const held = new Map<string, number>();
  const first = events.findIndex(({ type }) => type === 'invoke');
  for (const state of first === -1 ? events : events.slice(0, first)) {
    if (state.type === 'state') hold(held, state, money);
  }
  const start = [...held.values()].reduce((total, cents) => total + cents, 0);
  const points: CommitTotal[] = [];
  let balance = start;
  for (const changes of byTransaction(changesOf(events))) {
    for (const { state } of changes) balance += hold(held, state, money);
    points.push({ changes, total: balance });
  }
  const firstWrong = points.findIndex(({ total }) => total !== start);
  const lastRight = points.findLastIndex(({ total }) => total === start);
  const wrong = money.throughout
    ? points[firstWrong]
    : points.slice(lastRight + 1).find(({ total }) => total === points.at(-1)?.total);
  return { start: held.size > 0 ? start : undefined, points, wrong };
}

/** Records a row's amount and returns the change in the total. */
function hold(held: Map<string, number>, state: ServerState, money: Money): number {
  const cents = state.value === null ? 0 : money.held(state);
  const before = held.get(rowId(state));
  if (cents === undefined || (state.value === null && before === undefined)) return 0;
  held.set(rowId(state), cents);
  return cents - (before ?? 0);
}

/** Groups changes by transaction, relying on a transaction's changes being reported consecutively. */
function byTransaction(changes: readonly Change[]): Change[][] {
  const groups: Change[][] = [];
  for (const change of changes) {
    const { service, transaction } = change.state;
    const last = groups.at(-1)?.[0]?.state;
    if (transaction !== undefined && last?.service === service && last.transaction === transaction)
      groups.at(-1)?.push(change);
    else groups.push([change]);
  }
  return groups;
}

/**
 * Checks that the sum of all balances is the same at the start and end of the run. If `throughout` is set, the sum is
 * checked after every database transaction. A violation is attributed to the change that caused the imbalance. The
 * result is inconclusive if there are no balances.
 */
export function checkMoneyConserved(events: readonly HistoryEvent[], money: Money): CheckResult {
  const { start, points, wrong } = trackTotals(events, money);
  if (start === undefined) {
    const nothing = text('There were no balances to check.', '没有可检查的余额。');
    return inconclusive('no-money', nothing);
  }
  if (!wrong) {
    const sum = formatMoney(start);
    const sentence = text(`The total balance is unchanged at ${sum}.`, `钱一分不差：总额还是 ${sum}。`);
    return passed('money-conserved', sentence);
  }
  const change = culprit(wrong, money);
  const run = runModelOf(events);
  const command = run.writeOf(change.state);
  const from = change.state.time;
  const total = (money.throughout ? wrong : points.at(-1))?.total ?? 0;
  const name = total < start ? 'money-lost' : 'money-from-nowhere';
  const sentence = describeImbalance(start, total, money.throughout ? from : undefined);
  const interval = { from, to: money.throughout ? from : run.end };
  return violated(name, sentence, {
    cause: cause(change, money, command),
    ...blameWrites(run, change.state),
    interval,
  });
}

/** Returns the change that moved the most money within a transaction. */
function culprit({ changes }: CommitTotal, money: Money): Change {
  const moved = ({ state, before }: Change): number =>
    Math.abs(amount(state, state.value, money) - amount(state, before, money));
  return changes.toSorted((a, b) => moved(b) - moved(a))[0] as Change;
}

function amount(state: ServerState, value: string | null, money: Money): number {
  return value === null ? 0 : (money.held({ ...state, value }) ?? 0);
}

/** @param at when the imbalance occurred, in ns, or undefined for the end of the run */
function describeImbalance(start: number, total: number, at: number | undefined): Text {
  const [before, after, by] = [formatMoney(start), formatMoney(total), formatMoney(Math.abs(total - start))];
  const instant = at === undefined ? text('the end', '结束') : formatInstant(at);
  const [when, zh] = [`at ${instant.en}`, `到${instant['zh-cn']}时`];
  return total < start
    ? text(
        `${by} is missing: the total balance was ${before} at the start and ${after} ${when}.`,
        `少了 ${by}：开始时共 ${before}，${zh}只剩 ${after}。`,
      )
    : text(
        `${by} appeared out of nowhere: the total balance was ${before} at the start and ${after} ${when}.`,
        `凭空多出 ${by}：开始时共 ${before}，${zh}却有 ${after}。`,
      );
}

function cause({ state, before }: Change, money: Money, command: Operation | undefined): Text {
  const at = formatInstant(state.time);
  const [was, is] = [before, state.value].map((value) => formatMoney(amount(state, value, money)));
  if (!command || state.by === undefined) {
    return text(
      `The discrepancy arose at ${at.en}, when ${state.key} changed from ${was} to ${is}.`,
      `差额在${at['zh-cn']}出现：${state.key} 从 ${was} 变成了 ${is}。`,
    );
  }
  const phrase = commandPhrase(command.invoke);
  return text(
    `The discrepancy arose at ${at.en}, when ${state.by}'s ${phrase} changed ${state.key} from ${was} to ${is}.`,
    `差额在${at['zh-cn']}出现：${state.by} 的 ${phrase} 把 ${state.key} 从 ${was} 改成了 ${is}。`,
  );
}
