/** Whether the reports said what the tables say, whoever owns them and whoever is there, and what they have cost. */

import { blame } from '../../checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../checkers/core/check-result.ts';
import { allOf } from '../../checkers/core/combine-checks.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { operations as all } from './operations.ts';
import { checkReportLines, linesOf } from './report-content-checker.ts';
import { findReportFailure } from './report-failure-checker.ts';
import { isCall, reportsOf } from './report-history.ts';
import { checkImpact, checkSecondImpact } from './schema-change-checker.ts';

/** Calls of one report: two to each of the others, for whoever does not ask them all at once. */
const mostCalls = 10;

/** All reports said what the tables say. */
export function checkReports(events: readonly HistoryEvent[]): CheckResult {
  const operations = operationsOf(events);
  const reports = reportsOf(events);
  const [last] = reports.slice(-1);
  if (!last) return inconclusive('no-report', text('There was no report.', '没有出过报表。'));
  for (const report of reports) {
    const wrong = findReportFailure(events, report) ?? checkReportLines(operations, report);
    if (wrong) return wrong;
  }
  const [lines, calls] = [last.truth.length, last.commands.filter(isCall).length];
  const statements = last.commands.length - calls;
  const [told, asked] = [count(statements, 'statement'), count(calls, 'call')];
  const sentence =
    reports.length === 1
      ? text(
          `The report is right: ${lines} lines, by ${told} and ${asked}.`,
          `报表正确：共 ${lines} 行，用了 ${statements} 条语句、${calls} 次调用。`,
        )
      : text(
          `All ${reports.length} reports are right; the last has ${lines} lines, by ${told} and ${asked}.`,
          `${reports.length} 份报表都正确；最后一份共 ${lines} 行，用了 ${statements} 条语句、${calls} 次调用。`,
        );
  return { outcome: 'holds', name: 'right-report', sentence, operations: [], figures: { calls, statements } };
}

/** The same, and no report asked for one line after the other. */
export function checkSplit(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkCallCount(events));
}

/** The same as of reports, and what a change of the price has broken before the split and after it. */
export function checkSchemaChange(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkImpact(events));
}

export function checkSecondSplit(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkCallCount(events), checkSecondImpact(events));
}

/** The report came without what nobody could say, and with it when somebody could again. */
export function checkOwnerDown(events: readonly HistoryEvent[]): CheckResult {
  const reports = checkReports(events);
  const without = reportsOf(events).find(({ silent }) => silent.length > 0);
  if (reports.outcome !== 'holds' || !without) return reports;
  const silent = without.silent.join(', ');
  const answered = answeredWithout(events, 'stock');
  const unknown = linesOf(without).filter((line) => Object.values(line).includes(null)).length;
  const sentence = text(
    `${silent} did not answer, and the report came all the same: ${unknown} of its ${without.truth.length} lines have a gap, and say so. While stock was dead, ${answered} of ${all.length} operations went on; when it was back, the report had everything.`,
    `${silent} 没有应答，报表照样出来了：${without.truth.length} 行里有 ${unknown} 行缺一项，并标明未知。stock 宕机期间，${all.length} 个操作中有 ${answered} 个照常；它恢复之后，报表又完整了。`,
  );
  return { ...reports, name: 'partial-report', sentence };
}

/** How many of all operations were answered while a process was dead. */
function answeredWithout(events: readonly HistoryEvent[], dead: string): number {
  const deaths = events.filter((event) => event.type === 'fault' && event.fault === 'kill' && event.target === dead);
  const [from = 0, to = 0] = deaths.map(({ time }) => time);
  const done = [...operationsOf(events).values()].filter(
    ({ invoke, completion }) =>
      invoke.parent === undefined && invoke.time > from && invoke.time < to && completion?.type === 'ok',
  );
  return all.filter((doing) =>
    done.some(({ invoke }) => invoke.process === doing.process && invoke.operation === doing.operation),
  ).length;
}

function count(many: number, what: string): string {
  return `${many} ${what}${many === 1 ? '' : 's'}`;
}

function checkCallCount(events: readonly HistoryEvent[]): CheckResult {
  const operations = operationsOf(events);
  for (const { operation, commands, truth } of reportsOf(events)) {
    const calls = commands.filter(isCall);
    if (calls.length <= mostCalls) continue;
    const busiest = [...Map.groupBy(calls, ({ invoke }) => invoke.service ?? '')].sort(
      ([, a], [, b]) => b.length - a.length,
    );
    const [owner, its] = busiest[0] ?? ['', []];
    const guilty = its[1]?.invoke.op ?? operation.invoke.op;
    return {
      outcome: 'violated',
      name: 'call-for-each-line',
      sentence: text(
        `One report of ${truth.length} lines took ${calls.length} calls; one to each owner would have been enough.`,
        `一份 ${truth.length} 行的报表用了 ${calls.length} 次调用；其实每个服务问一次就够了。`,
      ),
      cause: text(
        `${owner} was asked ${its.length} times for what it could have answered at once.`,
        `${owner} 被问了 ${its.length} 次，其实它一次就能答完。`,
      ),
      operations: its.map(({ invoke }) => invoke.op),
      ...blame(operations, guilty),
      interval: { from: operation.invoke.time, to: operation.completion?.time ?? operation.invoke.time },
      figures: { calls: calls.length },
    };
  }
  return passed('calls-batched', text('No owner was asked line by line.', '没有逐行去问。'));
}
