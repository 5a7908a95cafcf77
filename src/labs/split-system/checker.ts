/** Checks that reports match the tables across splits and outages, and counts their statements and calls. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { isCall, succeeded } from '../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { blame, intervalOf } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import { operations as all } from './operations.ts';
import { checkReportLines, linesOf } from './report-content-checker.ts';
import { findReportFailure } from './report-failure-checker.ts';
import { reportsOf } from './report-history.ts';
import { checkImpact, checkSecondImpact } from './schema-change-checker.ts';

/**
 * Maximum number of service calls per report. The limit allows two calls to each service, because some solutions fetch
 * data in stages.
 */
export const maxCalls = 10;

/** Checks that every report matches the tables. */
export function checkReports(events: readonly HistoryEvent[]): CheckResult {
  const reports = reportsOf(events);
  const [last] = reports.slice(-1);
  if (!last) return inconclusive('no-report', text('No report was generated.', '没有出过报表。'));
  const run = runModelOf(events);
  for (const report of reports) {
    const wrong = findReportFailure(run, report) ?? checkReportLines(run, report);
    if (wrong) return wrong;
  }
  const calls = last.commands.filter(isCall).length;
  const statements = last.commands.length - calls;
  const sentence = text('Every report matches the tables.', '每份报表都与表中的数据一致。');
  return { outcome: 'holds', name: 'right-report', sentence, operations: [], figures: { calls, statements } };
}

/** Checks that the reports are correct and that their calls are batched. */
export function checkSplit(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkCallCount(runModelOf(events)));
}

/** Checks the reports, and compares the impact of changing the price table before and after the split. */
export function checkSchemaChange(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkImpact(events));
}

export function checkSecondSplit(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkReports(events), checkCallCount(runModelOf(events)), checkSecondImpact(events));
}

/** Checks that the report is partial while a service is down, and complete after the service recovers. */
export function checkOwnerDown(events: readonly HistoryEvent[]): CheckResult {
  const reports = checkReports(events);
  const without = reportsOf(events).find(({ silent }) => silent.length > 0);
  if (reports.outcome !== 'holds' || !without) return reports;
  const silent = without.silent.join(', ');
  const services = without.silent.length === 1 ? 'service' : 'services';
  const answered = answeredWithout(runModelOf(events), 'stock');
  const unknown = linesOf(without).filter((line) => Object.values(line).includes(null)).length;
  const sentence = text(
    `The ${without.silent.join(' and ')} ${services} did not respond, but the report was still generated, with values marked as unknown in ${unknown === without.truth.length ? 'all' : `${unknown} of`} ${without.truth.length} lines. During the outage, ${answered} of ${all.length} operations kept working. Afterward, the report was complete again.`,
    `${silent} 没有响应，报表照样出来了：${without.truth.length} 行里有 ${unknown} 行缺一项，并标明未知。stock 宕机期间，${all.length} 个操作中有 ${answered} 个照常；它恢复之后，报表又完整了。`,
  );
  return { ...reports, name: 'partial-report', sentence };
}

/** Counts the shop's operations that succeeded while a process was down. */
function answeredWithout(run: RunModel, dead: string): number {
  const kill = run.faultsOf('kill').find(({ target }) => target === dead);
  const done = run.requests.filter((one) => kill?.end && one.from > kill.from && one.from < kill.to && succeeded(one));
  return all.filter((entry) => done.some((one) => one.process === entry.process && one.name === entry.operation))
    .length;
}

function checkCallCount(run: RunModel): CheckResult {
  for (const { operation, commands, truth } of reportsOf(run.received)) {
    const calls = commands.filter(isCall);
    if (calls.length <= maxCalls) continue;
    const busiest = [...Map.groupBy(calls, ({ invoke }) => invoke.service ?? '')].sort(
      ([, a], [, b]) => b.length - a.length,
    );
    const ownerCalls = busiest[0]?.[1] ?? [];
    const culprit = ownerCalls[1]?.invoke.op ?? operation.invoke.op;
    const sentence = text(
      `A ${truth.length}-line order report took ${calls.length} service calls.`,
      `一份 ${truth.length} 行的订单报表用了 ${calls.length} 次服务调用。`,
    );
    return violated('call-for-each-line', sentence, {
      operations: ownerCalls.map(({ invoke }) => invoke.op),
      ...blame(run.operations, culprit),
      interval: intervalOf(operation),
      figures: { calls: calls.length },
    });
  }
  return passed('calls-batched', text('Calls to other services were batched.', '对其他服务的调用都是批量的。'));
}
