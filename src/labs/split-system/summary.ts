/** Summarizes how the order report fared through splits, schema changes and outages. */

import { formatList } from '../../common/text/formatting.ts';
import { counted, text } from '../../common/text/text.ts';
import { type CheckedRun, type Claim, claim, type Explanation, type Summarizer } from '../../course/summarize-run.ts';
import { compared } from '../../course/workloads/summaries/compared-values.ts';
import { maxCalls } from './checker.ts';
import { failureRules } from './failure-summary.ts';
import { monolithOperations, operations } from './operations.ts';
import { linesOf } from './report-content-checker.ts';
import {
  type ComparedReport,
  callsOf,
  callsRow,
  countRow,
  describeOutage,
  linesRow,
  splitBefore,
} from './report-facts.ts';
import { type Report, reportsOf } from './report-history.ts';
import { impactOf } from './schema-change-checker.ts';

export const summarize: Summarizer = (run) => {
  const { events, verdict } = run;
  const reports = reportsOf(events).map((report, i, all): ComparedReport => ({ ...report, earlier: all[i - 1] }));
  if (verdict.outcome === 'violated') {
    const report = reports.find(({ operation, commands }) =>
      [operation, ...commands].some(({ invoke }) => invoke.op === verdict.operations[0]),
    );
    return report && failureRules[verdict.name ?? '']?.(run, report);
  }
  const partial = reports.find((report) => report.silent.length > 0 && incompleteLines(report) > 0);
  if (partial) return partialReport(run, partial);
  const last = reports.at(-1);
  return last && (containedChange(run, last) ?? correctReport(run, last));
};

function incompleteLines(report: Report): number {
  return linesOf(report).filter((line) => Object.values(line).includes(null)).length;
}

function partialReport({ model }: CheckedRun, report: ComparedReport): Explanation {
  const { silent, truth, operation } = report;
  const { en, 'zh-cn': zh } = formatList(silent);
  const sentence = text(
    'The orders service fell back to `null` for the missing values and returned everything else (graceful degradation).',
    'orders 把缺失的值降级为 `null`，其余内容照常返回（服务降级）。',
  );
  const label = text('Lines with unknown values', '含未知值的行数');
  return {
    consequence: text(
      `The order report kept all ${truth.length} lines, with ${en} values marked unknown.`,
      `订单报表的 ${truth.length} 行都在，只是 ${zh} 的数据标为未知。`,
    ),
    reason: [describeOutage(model, report, silent[0] ?? ''), claim(sentence, ...callsOf(report).slice(0, 4))],
    decisive: operation.completion,
    values: [linesRow(report), countRow(label, report, incompleteLines, text('allowed in an outage', '故障期间允许'))],
  };
}

function containedChange({ events, verdict }: CheckedRun, report: ComparedReport): Explanation | undefined {
  const before = verdict.figures?.touchedBefore === undefined ? undefined : impactOf(events, 0, monolithOperations);
  const after = impactOf(events, before ? 1 : 0, operations);
  // Until the second split, the price and cart processes belong to the orders service.
  const owner = after?.broken[0]?.[before ? 'module' : 'process'];
  if (!after || !owner) return undefined;
  const modules = new Set(before?.broken.map(({ module }) => module)).size;
  const baseline = text(
    `In the shared schema, the same change broke queries in ${modules} modules.`,
    `共用 schema 时，同样的改动让 ${modules} 个模块的查询失效。`,
  );
  const { length } = after.behind;
  const parts = formatList([...new Set(after.broken.map(({ process }) => process))].filter((name) => name !== owner));
  const including = parts.en ? text(` (which includes ${parts.en})`, `（包括 ${parts['zh-cn']}）`) : text('', ' ');
  const contained = text(
    `After the split, only ${owner}${including.en} reads the price table, and other services use its API. ${counted(length, 'dependent operation')} will work again once ${owner} is fixed, with no code changes.`,
    `拆分后只有 ${owner}${including['zh-cn']}读价格表，其他服务都走它的接口。依赖它的 ${length} 个操作不用改代码，等 ${owner} 修好就能恢复。`,
  );
  const reason = [
    before ? claim(baseline, before.change, before.errors[0]) : describeFetching(report),
    claim(contained, splitBefore(events, report), after.change, ...after.errors.slice(0, 3)),
  ];
  return {
    consequence: text(
      `Changing the price table broke queries only in its owner, the ${owner} service.`,
      `修改价格表后，只有拥有这张表的 ${owner} 服务需要改查询。`,
    ),
    reason,
    decisive: report.operation.completion,
    values: [
      compared(text('Modules to fix', '需要修改的模块数'), modules, 1, 1),
      compared(
        text('Operations to fix', '需要修改的操作数'),
        before?.broken.length ?? 0,
        after.broken.length,
        text(`only in ${owner}`, `仅限 ${owner}`),
        false,
      ),
    ],
  };
}

function correctReport({ events }: CheckedRun, report: ComparedReport): Explanation {
  const { truth, operation } = report;
  const split = splitBefore(events, report);
  const setting = split
    ? text('After the split, each service can read only its own tables.', '拆分后，每个服务只能读自己的表。')
    : text('All tables are still in one shared schema.', '所有的表还在同一个共用的 schema 里。');
  const statements = (one: Report): number => one.commands.length - callsOf(one).length;
  return {
    consequence: text(
      `All ${truth.length} lines of the order report are correct.`,
      `订单报表的 ${truth.length} 行全部正确。`,
    ),
    reason: [claim(setting, split, operation), describeFetching(report)],
    decisive: operation.completion,
    values: [
      linesRow(report),
      callsRow(report, split !== undefined && callsOf(report).length <= maxCalls),
      countRow(text('SQL statements', 'SQL 语句数'), report, statements),
    ],
  };
}

function describeFetching(report: Report): Claim {
  const calls = callsOf(report);
  const { length } = calls;
  if (length === 0)
    return claim(
      text(
        'The orders service built the report from SQL alone, without calling another service.',
        'orders 只靠 SQL 就生成了报表，没有调用其他服务。',
      ),
      report.commands[0],
    );
  const sentence =
    length > maxCalls
      ? text(
          `The orders service made ${length} unbatched calls (the N+1 problem), but this run does not limit calls.`,
          `orders 发了 ${length} 次零散的调用（N+1 问题），只是这次运行不限制调用次数。`,
        )
      : text(
          `The orders service fetched the other services' data in ${counted(length, 'batched call')} and joined the results itself (API composition).`,
          `orders 用 ${length} 次批量调用取回其他服务的数据，再自行拼装（API 组合）。`,
        );
  return claim(sentence, ...calls.slice(0, 5));
}
