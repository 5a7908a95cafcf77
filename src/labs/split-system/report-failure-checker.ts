/** Explains why a report could not be generated. */

import { isCall } from '../../common/run-model/operations.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { blameOperation, intervalOf } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, violated } from '../../engine/checkers/core/check-result.ts';
import { deniedTable, ownerOf, type Report } from './report-history.ts';

/** Returns the violation for a failed report, or undefined if the report was generated. */
export function findReportFailure(run: RunModel, report: Report): CheckResult | undefined {
  const { operation, commands } = report;
  const { completion } = operation;
  if (completion?.type === 'ok') return undefined;
  const failed = commands.findLast((command) => command.completion?.type !== 'ok');
  const { op } = (failed ?? operation).invoke;
  const proof = { ...blameOperation(run, op, op), interval: intervalOf(operation) };
  const table = failed && deniedTable(failed);
  if (failed && table !== undefined) {
    const owner = ownerOf(run.received, table, failed.invoke.time);
    const whose =
      owner === undefined ? text('', '') : text(`, which belongs to the ${owner} service`, `（归 ${owner} 所有）`);
    const sentence = text(
      `Postgres rejected the orders service's report query: permission denied for table ${table}${whose.en}.`,
      `Postgres 拒绝了 orders 的报表：没有权限读表 ${table}${whose['zh-cn']}。`,
    );
    const cause = text(
      'The query joins tables from several services, but the orders role can read only its own tables.',
      '一条语句 join 了好几个服务的表，而 orders 这个账号只能读自己的表。',
    );
    return violated('permission-denied', sentence, { ...proof, cause });
  }
  if (failed && isCall(failed)) {
    const to = failed.invoke.service;
    const sentence = text(
      `The entire report failed because the ${to} service did not respond.`,
      `就因为 ${to} 没有响应，整份报表都没出来。`,
    );
    const cause = text(
      `The failed call to the ${to} service was not handled. The rest of the report could still have been generated.`,
      `对 ${to} 的调用失败后没有降级。除了 ${to} 的数据，其余内容本来都可以正常返回。`,
    );
    return violated('failed-as-a-whole', sentence, { ...proof, cause });
  }
  const error = completion?.error ?? '?';
  const sentence = text(`The report failed: ${error}`, `报表生成失败：${error}`);
  return violated('report-failed', sentence, proof);
}
