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

export function findWrongCell(report: Report): Cell | undefined {
  const { truth, silent } = report;
  for (const { reported, line } of paired(linesOf(report), truth)) {
    for (const name of columns) {
      const owner = columnOwners[name];
      const [actual, expected] = [reported[name], line[name]];
      if (actual === expected || (actual === null && silent.includes(owner))) continue;
      return { line, name, owner, actual, isSilent: silent.includes(owner) };
    }
  }
  return undefined;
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

const columns = Object.keys(columnOwners) as (keyof Line)[];

/** Column weights for matching reported lines to expected lines. Columns that identify a line have higher weights. */
const weights: Partial<Record<keyof Line, number>> = { order: 100, title: 10 };

interface Pair {
  readonly reported: Line;
  /** The expected line. */
  readonly line: Line;
}

/**
 * Pairs each reported line with the most similar expected line. All columns are compared, because lines in the same
 * order are hard to tell apart when their product titles are missing.
 */
function paired(lines: readonly Line[], truth: readonly Line[]): Pair[] {
  const left = sorted(truth);
  const unknowns = (line: Line): number => columns.filter((name) => line[name] === null).length;
  const distance = (reported: Line, line: Line): number =>
    columns.reduce((sum, name) => (reported[name] === line[name] ? sum : sum + (weights[name] ?? 1)), 0);
  // Start with the lines that have the fewest null fields, because those lines are the least ambiguous.
  const pairs = sorted(lines)
    .sort((a, b) => unknowns(a) - unknowns(b))
    .flatMap((reported) => {
      const distances = left.map((line) => distance(reported, line));
      const [line] = left.splice(distances.indexOf(Math.min(...distances)), 1);
      return line ? [{ reported, line }] : [];
    });
  const order = sorted(truth);
  return pairs.sort((a, b) => order.indexOf(a.line) - order.indexOf(b.line));
}

function sorted(lines: readonly Line[]): Line[] {
  return lines.toSorted((a, b) => a.order - b.order || `${a.title}`.localeCompare(`${b.title}`));
}
