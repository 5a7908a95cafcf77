/** Checks that money is neither created nor lost, by summing all balances after each database transaction. */

import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { formatMoney } from '../../protocol/money.ts';
import { type Text, text } from '../../protocol/text.ts';
import { blameCommands } from '../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../core/check-result.ts';
import { commandPhrase } from '../core/message-formatting.ts';
import { type Operation, operationsOf } from '../core/operations.ts';
import { type Change, changesOf, commandOf, rowId } from '../core/row-changes.ts';

/** How a lab's money is read. */
export interface Money {
  /** What a row holds, in cents, a whole number; what is reserved or on its way belongs to it. undefined: no money. */
  held(state: ServerState): number | undefined;
  /**
   * The total is right after each transaction of a server, too. Absent: at the end only, since between services money is
   * on its way.
   */
  readonly throughout?: boolean;
}

/** The changes that one transaction of a server made. */
export interface CommitTotal {
  readonly changes: readonly Change[];
  /** Cents after it. */
  readonly total: number;
}

export interface Conservation {
  /** Cents when nobody had been asked for anything; undefined: no row holds money. */
  readonly start: number | undefined;
  readonly points: readonly CommitTotal[];
  /**
   * Where it went wrong, if it did: where, after the total was right for the last time, it was first what it is at the end.
   * What was on its way before and has arrived since is not it. Where it has to be right throughout: the first point at
   * which it is not.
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

/** Records what a row holds, and returns the change in the total. */
function hold(held: Map<string, number>, state: ServerState, money: Money): number {
  const cents = state.value === null ? 0 : money.held(state);
  const before = held.get(rowId(state));
  if (cents === undefined || (state.value === null && before === undefined)) return 0;
  held.set(rowId(state), cents);
  return cents - (before ?? 0);
}

/** Changes of one transaction are told together. */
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
 * Judges by the servers' word whether the money in all rows is as much at the end as at the start, or after each
 * transaction of a server, where the lab says so. Blames the change with which the difference came about. 'unknown' when no row holds money.
 */
export function checkMoneyConserved(events: readonly HistoryEvent[], money: Money): CheckResult {
  const { start, points, wrong } = trackTotals(events, money);
  if (start === undefined) {
    const nothing = text('There was no money.', '从头到尾没有出现过钱。');
    return inconclusive('no-money', nothing);
  }
  if (!wrong) {
    const sum = formatMoney(start);
    const sentence = text(`The money adds up: ${sum} in all, as before.`, `钱一分不差：总额还是 ${sum}。`);
    return passed('money-conserved', sentence);
  }
  const operations = operationsOf(events);
  const change = culprit(wrong, money);
  const command = commandOf(operations, change.state);
  const from = change.state.time;
  const total = (money.throughout ? wrong : points.at(-1))?.total ?? 0;
  return {
    outcome: 'violated',
    name: total < start ? 'money-lost' : 'money-from-nowhere',
    sentence: describeImbalance(start, total, money.throughout ? from : undefined),
    cause: cause(change, money, command),
    ...blameCommands(operations, command),
    interval: { from, to: money.throughout ? from : (events.at(-1)?.time ?? from) },
  };
}

/** Of the changes of one transaction the one that moved most. */
function culprit({ changes }: CommitTotal, money: Money): Change {
  const moved = ({ state, before }: Change): number =>
    Math.abs(amount(state, state.value, money) - amount(state, before, money));
  return changes.toSorted((a, b) => moved(b) - moved(a))[0] as Change;
}

function amount(state: ServerState, value: string | null, money: Money): number {
  return value === null ? 0 : (money.held({ ...state, value }) ?? 0);
}

/** @param at ns, where it is about a moment and not about the end */
function describeImbalance(start: number, total: number, at: number | undefined): Text {
  const [before, after, by] = [formatMoney(start), formatMoney(total), formatMoney(Math.abs(total - start))];
  const [when, zh] =
    at === undefined ? ['at the end', '结束时'] : [`at ${formatDuration(at)}`, `${formatDuration(at)} 时`];
  return total < start
    ? text(
        `${by} is missing: there was ${before} in all at the start, and ${after} ${when}.`,
        `少了 ${by}：开始时共 ${before}，${zh}只剩 ${after}。`,
      )
    : text(
        `${by} came from nowhere: there was ${before} in all at the start, and ${after} ${when}.`,
        `凭空多出 ${by}：开始时共 ${before}，${zh}却有 ${after}。`,
      );
}

function cause({ state, before }: Change, money: Money, command: Operation | undefined): Text {
  const at = formatDuration(state.time);
  const [was, is] = [before, state.value].map((value) => formatMoney(amount(state, value, money)));
  if (!command || state.by === undefined) {
    return text(
      `The difference came about at ${at}, when ${state.key} went from ${was} to ${is}.`,
      `差额出现在 ${at}：${state.key} 从 ${was} 变成了 ${is}。`,
    );
  }
  const phrase = commandPhrase(command.invoke);
  return text(
    `The difference came about at ${at}, when ${state.by}'s ${phrase} took ${state.key} from ${was} to ${is}.`,
    `差额出现在 ${at}：${state.by} 的 ${phrase} 把 ${state.key} 从 ${was} 改成了 ${is}。`,
  );
}
