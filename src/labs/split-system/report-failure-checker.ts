/** Detects a report that could not be generated. */

import { isCall } from '../../common/run-model/operations.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { blameOperation, intervalOf } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, violated } from '../../engine/checkers/core/check-result.ts';
import { deniedTable, type Report } from './report-history.ts';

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
    const sentence = text(
      `The order report failed: it can no longer read the ${table} table.`,
      `订单报表生成失败：它已经无权读取 ${table} 表。`,
    );
    return violated('permission-denied', sentence, proof);
  }
  if (failed && isCall(failed)) {
    const to = failed.invoke.service;
    const sentence = text(
      `The entire report failed because the ${to} service did not respond.`,
      `就因为 ${to} 没有响应，整份报表都没出来。`,
    );
    return violated('failed-as-a-whole', sentence, proof);
  }
  const error = completion?.error ?? '?';
  const sentence = text(`The report failed: ${error}`, `报表生成失败：${error}`);
  return violated('report-failed', sentence, proof);
}
