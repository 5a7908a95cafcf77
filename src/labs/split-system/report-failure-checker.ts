/** Why there was no report. */
import { blame } from '../../checkers/core/blame.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { deniedTable, isCall, ownerOf, type Report } from './report-history.ts';

/** undefined: there was one. */
export function findReportFailure(events: readonly HistoryEvent[], report: Report): CheckResult | undefined {
  const { operation, commands } = report;
  const { invoke, completion } = operation;
  if (completion?.type === 'ok') return undefined;
  const operations = operationsOf(events);
  const failed = commands.findLast((command) => command.completion?.type !== 'ok');
  const proof = {
    outcome: 'violated',
    operations: failed ? [failed.invoke.op] : [invoke.op],
    ...blame(operations, failed?.invoke.op ?? invoke.op),
    interval: { from: invoke.time, to: completion?.time ?? invoke.time },
  } as const;
  const table = failed && deniedTable(failed);
  if (failed && table !== undefined) {
    const owner = ownerOf(events, table, failed.invoke.time);
    const whose = owner === undefined ? text('', '') : text(`, which ${owner} owns`, `（归 ${owner} 所有）`);
    return {
      ...proof,
      name: 'permission-denied',
      sentence: text(
        `Postgres refused the report of orders: permission denied for table ${table}${whose.en}.`,
        `Postgres 拒绝了 orders 的报表：没有权限读表 ${table}${whose['zh-cn']}。`,
      ),
      cause: text(
        'One statement joins the tables of several owners, but the login orders may read only its own.',
        '一条语句 join 了好几个服务的表，而 orders 这个账号只能读自己的表。',
      ),
    };
  }
  if (failed && isCall(failed)) {
    const to = failed.invoke.service;
    return {
      ...proof,
      name: 'failed-as-a-whole',
      sentence: text(
        `There was no report at all, only because ${to} did not answer.`,
        `就因为 ${to} 没有应答，整份报表都没出来。`,
      ),
      cause: text(
        `Everything but what ${to} knows could still have been reported.`,
        `其余的都有，缺的只是 ${to} 才知道的那一部分。`,
      ),
    };
  }
  const error = completion?.error ?? '?';
  return { ...proof, name: 'report-failed', sentence: text(`There was no report: ${error}`, `报表没有出来：${error}`) };
}
