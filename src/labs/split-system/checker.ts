/** Checks that reports match the tables across splits and outages, and counts their statements and calls. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { text } from '../../common/protocol/text.ts';
import { operationsOf } from '../../common/run-model/operations.ts';
import { blame } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import { operations as all } from './operations.ts';
import { checkReportLines, linesOf } from './report-content-checker.ts';
import { findReportFailure } from './report-failure-checker.ts';
import { isCall, reportsOf } from './report-history.ts';
import { checkImpact, checkSecondImpact } from './schema-change-checker.ts';

/**
 * Maximum number of service calls per report. The limit allows two calls to each service, because some solutions fetch
 * data in stages.
 */
export const maxCalls = 10;

/** Checks that every report matches the tables. */
export function checkReports(events: readonly HistoryEvent[]): CheckResult {
  const operations = operationsOf(events);
  const reports = reportsOf(events);
  const [last] = reports.slice(-1);
  if (!last) return inconclusive('no-report', text('No report was generated.', '没有出过报表。'));
  for (const report of reports) {
    const wrong = findReportFailure(events, report) ?? checkReportLines(operations, report);
    if (wrong) return wrong;
  }
  const [lines, calls] = [last.truth.length, last.commands.filter(isCall).length];
  const statements = last.commands.length - calls;
  const [statementCount, callCount] = [count(statements, 'SQL statement'), count(calls, 'service call')];
  const sentence =
    reports.length === 1
      ? text(
          `The report is correct. Generating its ${lines} lines took ${statementCount} and ${callCount}.`,
          `报表正确：共 ${lines} 行，用了 ${statements} 条语句、${calls} 次调用。`,
        )
      : text(
          `${reports.length === 2 ? 'Both' : `All ${reports.length}`} reports are correct. Generating the last one (${lines} lines) took ${statementCount} and ${callCount}.`,
          `${reports.length} 份报表都正确；最后一份共 ${lines} 行，用了 ${statements} 条语句、${calls} 次调用。`,
        );
  return { outcome: 'holds', name: 'right-report', sentence, operations: [], figures: { calls, statements } };
}

/** Checks that the reports are correct and that their calls are batched. */
export function checkSplit(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkCallCount(events));
}

/** Checks the reports, and compares the impact of changing the price table before and after the split. */
export function checkSchemaChange(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkImpact(events));
}

export function checkSecondSplit(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkCallCount(events), checkSecondImpact(events));
}

/** Checks that the report is partial while a service is down, and complete after the service recovers. */
export function checkOwnerDown(events: readonly HistoryEvent[]): CheckResult {
  const reports = checkReports(events);
  const without = reportsOf(events).find(({ silent }) => silent.length > 0);
  if (reports.outcome !== 'holds' || !without) return reports;
  const silent = without.silent.join(', ');
  const services = without.silent.length === 1 ? 'service' : 'services';
  const answered = answeredWithout(events, 'stock');
  const unknown = linesOf(without).filter((line) => Object.values(line).includes(null)).length;
  const sentence = text(
    `The ${without.silent.join(' and ')} ${services} did not respond, but the report was still generated, with values marked as unknown in ${unknown === without.truth.length ? 'all' : `${unknown} of`} ${without.truth.length} lines. During the outage, ${answered} of ${all.length} operations kept working. Afterward, the report was complete again.`,
    `${silent} 没有响应，报表照样出来了：${without.truth.length} 行里有 ${unknown} 行缺一项，并标明未知。stock 宕机期间，${all.length} 个操作中有 ${answered} 个照常；它恢复之后，报表又完整了。`,
  );
  return { ...reports, name: 'partial-report', sentence };
}

/** Counts the shop's operations that succeeded while a process was down. */
function answeredWithout(events: readonly HistoryEvent[], dead: string): number {
  const deaths = events.filter((event) => event.type === 'fault' && event.fault === 'kill' && event.target === dead);
  const [from = 0, to = 0] = deaths.map(({ time }) => time);
  const done = [...operationsOf(events).values()].filter(
    ({ invoke, completion }) =>
      invoke.parent === undefined && invoke.time > from && invoke.time < to && completion?.type === 'ok',
  );
  return all.filter((entry) =>
    done.some(({ invoke }) => invoke.process === entry.process && invoke.operation === entry.operation),
  ).length;
}

function count(many: number, what: string): string {
  return `${many} ${what}${many === 1 ? '' : 's'}`;
}

function checkCallCount(events: readonly HistoryEvent[]): CheckResult {
  const operations = operationsOf(events);
  for (const { operation, commands, truth } of reportsOf(events)) {
    const calls = commands.filter(isCall);
    if (calls.length <= maxCalls) continue;
    const busiest = [...Map.groupBy(calls, ({ invoke }) => invoke.service ?? '')].sort(
      ([, a], [, b]) => b.length - a.length,
    );
    const [owner, ownerCalls] = busiest[0] ?? ['', []];
    const culprit = ownerCalls[1]?.invoke.op ?? operation.invoke.op;
    return {
      outcome: 'violated',
      name: 'call-for-each-line',
      sentence: text(
        `Generating the ${truth.length}-line report took ${calls.length} service calls. One call per service would have been enough.`,
        `一份 ${truth.length} 行的报表用了 ${calls.length} 次调用；其实每个服务调用一次就够了。`,
      ),
      cause: text(
        `The ${owner} service was called ${ownerCalls.length} times for data that it could have returned in one batch.`,
        `${owner} 被调用了 ${ownerCalls.length} 次，其实一次批量查询就够了。`,
      ),
      operations: ownerCalls.map(({ invoke }) => invoke.op),
      ...blame(operations, culprit),
      interval: { from: operation.invoke.time, to: operation.completion?.time ?? operation.invoke.time },
      figures: { calls: calls.length },
    };
  }
  return passed('calls-batched', text('Calls to other services were batched.', '对其他服务的调用都是批量的。'));
}
