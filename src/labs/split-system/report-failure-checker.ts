/** Explains why a report could not be generated. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { text } from '../../common/protocol/text.ts';
import { operationsOf } from '../../common/run-model/operations.ts';
import { blame } from '../../engine/checkers/core/blame.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { deniedTable, isCall, ownerOf, type Report } from './report-history.ts';

/** Returns the violation for a failed report, or undefined if the report was generated. */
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
    const whose =
      owner === undefined ? text('', '') : text(`, which belongs to the ${owner} service`, `（归 ${owner} 所有）`);
    return {
      ...proof,
      name: 'permission-denied',
      sentence: text(
        `Postgres rejected the orders service's report query: permission denied for table ${table}${whose.en}.`,
        `Postgres 拒绝了 orders 的报表：没有权限读表 ${table}${whose['zh-cn']}。`,
      ),
      cause: text(
        'The query joins tables from several services, but the orders role can read only its own tables.',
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
        `The entire report failed because the ${to} service did not respond.`,
        `就因为 ${to} 没有响应，整份报表都没出来。`,
      ),
      cause: text(
        `The failed call to the ${to} service was not handled. The rest of the report could still have been generated.`,
        `对 ${to} 的调用失败后没有降级。除了 ${to} 的数据，其余内容本来都可以正常返回。`,
      ),
    };
  }
  const error = completion?.error ?? '?';
  return { ...proof, name: 'report-failed', sentence: text(`The report failed: ${error}`, `报表生成失败：${error}`) };
}
