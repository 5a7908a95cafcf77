/** Compares a report's lines with the expected lines. Lines can be matched even if some of their fields are null. */

import type { RunModel } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { blameOperation, intervalOf } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, type Proof, violated } from '../../engine/checkers/core/check-result.ts';
import type { Line } from './naive.ts';
import { columnOwners, type Report } from './report-history.ts';

/**
 * Checks every field in a report. A field may be null if the service that provides it did not respond.
 * @returns a violation, or undefined if the report is correct.
 */
export function checkReportLines(run: RunModel, report: Report): CheckResult | undefined {
  const { operation, truth } = report;
  const lines = linesOf(report);
  const proof = { ...blameOperation(run, operation.invoke.op), interval: intervalOf(operation) };
  if (lines.length !== truth.length) {
    const sentence = text(
      `The report has ${lines.length} ${lines.length === 1 ? 'line' : 'lines'}, but should have ${truth.length}, one per order line.`,
      `报表有 ${lines.length} 行，订单里却有 ${truth.length} 行。`,
    );
    return violated('wrong-number-of-lines', sentence, proof);
  }
  const cell = findWrongCell(report);
  return cell && wrongCell(cell, proof);
}

/** Sets aside the lines that are right, and compares the first missing line with the most similar one that is left. */
export function findWrongCell(report: Report): Cell | undefined {
  const isSilent = (name: keyof Line): boolean => report.silent.includes(columnOwners[name]);
  const wrongIn = (reported: Line, line: Line): (keyof Line)[] =>
    columns.filter((name) => reported[name] !== line[name] && !(reported[name] === null && isSilent(name)));
  const unknowns = (line: Line): number => columns.filter((name) => line[name] === null).length;
  // The lines with the fewest null fields come first, because they are the least ambiguous.
  const left = linesOf(report).sort((a, b) => unknowns(a) - unknowns(b));
  const [line] = report.truth.filter((expected) => {
    const i = left.findIndex((one) => wrongIn(one, expected).length === 0);
    if (i >= 0) left.splice(i, 1);
    return i < 0;
  });
  if (!line) return undefined;
  const distance = (one: Line): number => wrongIn(one, line).reduce((sum, name) => sum + (weights[name] ?? 1), 0);
  const [reported] = left.sort((a, b) => distance(a) - distance(b));
  const name = reported && wrongIn(reported, line)[0];
  return name && { line, name, owner: columnOwners[name], actual: reported[name], isSilent: isSilent(name) };
}

export interface Cell {
  /** The expected line. */
  readonly line: Line;
  readonly name: keyof Line;
  readonly owner: string;
  readonly actual: unknown;
  readonly isSilent: boolean;
}

function wrongCell({ line, name, owner, actual, isSilent }: Cell, proof: Proof): CheckResult {
  const [reported, expected] = [JSON.stringify(actual), JSON.stringify(line[name])];
  const sentence = text(
    `For ${line.title} in order ${line.order}, the report shows ${name} as ${reported}, but the ${owner} service has ${expected}.`,
    `报表里订单 ${line.order} 的 ${line.title} 写着 ${name} 是 ${reported}，而 ${owner} 的表里是 ${expected}。`,
  );
  const cause = text(
    `The field should have been null, because the ${owner} service did not respond.`,
    `${owner} 当时没有响应，这个值无从得知，字段应该是 null。`,
  );
  return violated('wrong-line', sentence, { ...proof, ...(isSilent && { cause }) });
}

/** Returns the report's lines, ignoring values that are not objects. */
export function linesOf({ operation }: Report): Line[] {
  const value = operation.completion?.value;
  return Array.isArray(value) ? value.filter((line) => typeof line === 'object' && line !== null) : [];
}

export const columns = Object.keys(columnOwners) as (keyof Line)[];

/** Column weights for matching reported lines to expected lines. Columns that identify a line have higher weights. */
const weights: Partial<Record<keyof Line, number>> = { order: 100, title: 10 };
