/** The table rows and evidence that the summaries of passing and failing reports share. */

import type { Completion, HistoryEvent, Invoke } from '../../common/protocol/history.ts';
import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { isCall } from '../../common/run-model/operations.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type Claim, claim } from '../../course/summarize-run.ts';
import { type Cell, compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { maxCalls } from './checker.ts';
import { linesOf } from './report-content-checker.ts';
import type { Report } from './report-history.ts';

/** A report, with the earlier report that provides the table's "before" values. */
export interface ComparedReport extends Report {
  readonly earlier: Report | undefined;
}

type Counter = (report: Report) => number;

const noLimit: Text = text('no limit', '不限');

export const callsOf = ({ commands }: Report): Invoke[] => commands.filter(isCall).map(({ invoke }) => invoke);

/** Compares a report with the earlier one by a count. The row is not marked as wrong. */
export function countRow(label: Text, report: ComparedReport, count: Counter, expected = noLimit): ComparedValue {
  return compared(label, report.earlier ? count(report.earlier) : none, count(report), expected, false);
}

export function linesRow(report: ComparedReport): ComparedValue {
  const lines = (one: Report): Cell =>
    one.operation.completion?.type === 'ok' ? linesOf(one).length : text('error', '报错');
  return compared(
    text('Report lines', '报表行数'),
    report.earlier ? lines(report.earlier) : none,
    lines(report),
    report.truth.length,
  );
}

export function callsRow(report: ComparedReport, isLimited: boolean): ComparedValue {
  const { length } = callsOf(report);
  const expected = isLimited ? text(`at most ${maxCalls}`, `至多 ${maxCalls}`) : noLimit;
  const before = report.earlier ? callsOf(report.earlier).length : none;
  return compared(text('Service calls', '服务调用次数'), before, length, expected, isLimited && length > maxCalls);
}

/** Finds the last split that completed before a report. */
export function splitBefore(events: readonly HistoryEvent[], { operation }: Report): Completion | undefined {
  return events.findLast(
    (event): event is Completion =>
      event.type === 'ok' && ['split', 'splitAgain'].includes(event.operation) && event.time <= operation.invoke.time,
  );
}

/** Describes a report's failed call to a service. */
export function describeOutage(model: RunModel, report: Report, service: string): Claim {
  const { invoke, completion } = report.operation;
  const call = report.commands.find((one) => one.invoke.service === service && one.completion?.type !== 'ok');
  const { time } = completion ?? invoke;
  const fault = model
    .faultsDuring({ from: time, to: time })
    .findLast(({ kind, target }) => kind === 'kill' && target === service);
  const sentence = fault
    ? text(`The ${service} service crashed, so the call to it failed.`, `${service} 服务宕机，对它的调用失败了。`)
    : text(`The request for ${service} data failed or timed out.`, `获取 ${service} 数据的请求失败或超时了。`);
  return claim(sentence, invoke, call, fault?.begin, call?.completion);
}
