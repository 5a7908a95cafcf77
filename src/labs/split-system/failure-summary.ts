/** Summarizes a report that failed, was wrong or made too many calls. */

import { statesOf } from '../../common/run-model/operations.ts';
import { text } from '../../common/text/text.ts';
import { type CheckedRun, claim, type Explanation, type Rule } from '../../course/summarize-run.ts';
import { type Cell, compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { findWrongCell } from './report-content-checker.ts';
import { type ComparedReport, callsOf, callsRow, describeOutage, linesRow, splitBefore } from './report-facts.ts';
import { deniedTable, ownerOf } from './report-history.ts';

/** The rule that explains each verdict. */
export const failureRules: Readonly<Record<string, Rule<CheckedRun, ComparedReport>>> = {
  'permission-denied': deniedQuery,
  'call-for-each-line': tooManyCalls,
  'failed-as-a-whole': cascadingFailure,
  'wrong-line': wrongValue,
};

function deniedQuery({ events }: CheckedRun, report: ComparedReport): Explanation | undefined {
  const query = report.commands.findLast(deniedTable);
  const table = query && deniedTable(query);
  const owner = query && table && ownerOf(events, table, query.invoke.time);
  if (!query?.completion || !owner) return undefined;
  const owners = statesOf(events, `owner/${table}`);
  const transfer = owners.find(({ value }) => value === owner);
  // The initial owner is the role that created the shared schema.
  const previous = owners.findLast(({ value }) => value !== owner && value !== owners[0]?.value)?.value;
  const sentence = text(
    `The split gave \`${table}\` to the ${owner} service. The orders service still queried that table directly instead of using the ${owner} API, so Postgres denied permission.`,
    `拆分后，\`${table}\` 表归 ${owner} 服务所有。orders 仍然直接查这张表，而不是调用 ${owner} 的接口，于是被 Postgres 拒绝。`,
  );
  const call = {
    from: query.invoke.process,
    to: owner,
    label: text(`fetch ${table} data`, `获取 ${table} 数据`),
    after: query.completion.index,
  };
  const missing = callsOf(report).some(({ service }) => service === owner) ? [] : [call];
  return {
    reason: claim(sentence, splitBefore(events, report), transfer, report.operation),
    decisive: query.completion,
    missing,
    values: [
      linesRow(report),
      compared(text(`Owner of ${table}`, `${table} 表的归属`), previous ?? text('shared', '共用'), owner, owner),
    ],
  };
}

function tooManyCalls({ verdict }: CheckedRun, report: ComparedReport): Explanation {
  const calls = callsOf(report);
  const blamed = new Set(verdict.operations);
  const repeated = calls.filter(({ op }) => blamed.has(op));
  const owner = repeated[0]?.service;
  const services = new Set(calls.map(({ service }) => service)).size;
  const sentence = text(
    `The orders service called ${owner} ${repeated.length} times instead of sending all IDs in one batch (the N+1 problem). One call to each of the ${services} services would have been enough.`,
    `orders 调用了 ${owner} ${repeated.length} 次，而不是把所有 ID 一次批量发出（N+1 问题）。其实 ${services} 个服务各调用一次就够了。`,
  );
  return {
    reason: claim(sentence, report.operation, ...repeated.slice(0, 4)),
    decisive: repeated[1],
    values: [callsRow(report, true), linesRow(report)],
  };
}

function cascadingFailure({ model, verdict }: CheckedRun, report: ComparedReport): Explanation | undefined {
  const service = callsOf(report).find(({ op }) => verdict.operations.includes(op))?.service;
  if (!service) return undefined;
  const sentence = text(
    `The orders service did not fall back, so the failure cascaded. It could have returned the report with the ${service} values marked unknown.`,
    `orders 没有降级，故障因此级联扩散。它本可以照常返回报表，只把 ${service} 的数据标为未知。`,
  );
  const reason = [describeOutage(model, report, service), sentence];
  return { reason, decisive: report.operation.completion ?? report.operation, values: [linesRow(report)] };
}

const markUnknown = text(
  'If this call fails, return `null` for its values.',
  '这次调用失败时，请把它提供的值设为 `null`。',
);

function wrongValue(run: CheckedRun, report: ComparedReport): Explanation | undefined {
  const cell = findWrongCell(report);
  if (!cell) return undefined;
  const { line, name, owner, actual, isSilent } = cell;
  const before = report.earlier?.truth.find(({ order, title }) => order === line.order && title === line.title)?.[name];
  const call = callsOf(report).find(({ service }) => service === owner);
  const isStale = before !== undefined && actual === before && !call && owner !== 'orders';
  const reason = isStale
    ? text(
        `The value changed in the ${owner} service, but the report reused an old copy instead of calling it.`,
        `${owner} 服务里的值已经变了，报表却没有调用它，而是沿用了旧的副本。`,
      )
    : run.verdict.cause;
  const show = (value: unknown): Cell => JSON.stringify(value) ?? none;
  const label = text(`${name} (order ${line.order}, ${line.title})`, `${name}（订单 ${line.order}，${line.title}）`);
  return {
    reason: [isSilent ? describeOutage(run.model, report, owner) : undefined, reason],
    evidence: [call],
    ...(isSilent && { advice: markUnknown, culprit: run.model.operationOf(call) }),
    decisive: report.operation.completion,
    values: [compared(label, show(before), show(actual), show(isSilent ? null : line[name])), linesRow(report)],
  };
}
