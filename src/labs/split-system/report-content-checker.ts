/** Whether a report says, line by line, what the tables say; and which line is meant where not all is known. */
import { blame } from '../../checkers/core/blame.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { lastCommandOf, type Operations } from '../../checkers/core/operations.ts';
import { text } from '../../protocol/text.ts';
import type { Line } from './naive.ts';
import { columnOwners, type Report } from './report-history.ts';

/** undefined: each line says what the tables say, or that nobody could be asked. */
export function checkReportLines(operations: Operations, report: Report): CheckResult | undefined {
  const { operation, truth, silent } = report;
  const { op, time } = operation.invoke;
  const lines = linesOf(report);
  const proof = {
    outcome: 'violated' as const,
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
    interval: { from: time, to: operation.completion?.time ?? time },
  };
  if (lines.length !== truth.length) {
    const sentence = text(
      `The report has ${lines.length} lines; the orders have ${truth.length}.`,
      `报表有 ${lines.length} 行，订单里却有 ${truth.length} 行。`,
    );
    return { ...proof, name: 'wrong-number-of-lines', sentence };
  }
  for (const { told, line } of paired(lines, truth)) {
    for (const name of columns) {
      const owner = columnOwners[name];
      const [said, is] = [told[name], line[name]];
      if (said === is || (said === null && silent.includes(owner))) continue;
      return {
        ...proof,
        name: 'wrong-line',
        ...wrongCell({ line, name, owner, said, isSilent: silent.includes(owner) }),
      };
    }
  }
  return undefined;
}

interface Cell {
  /** As it should be. */
  readonly line: Line;
  readonly name: keyof Line;
  readonly owner: string;
  readonly said: unknown;
  readonly isSilent: boolean;
}

function wrongCell({ line, name, owner, said, isSilent }: Cell): Pick<CheckResult, 'sentence' | 'cause'> {
  const [told, is] = [JSON.stringify(said), JSON.stringify(line[name])];
  const sentence = text(
    `The report says of ${line.title} in order ${line.order}: ${name} ${told}. The tables of ${owner} say ${is}.`,
    `报表里订单 ${line.order} 的 ${line.title} 写着 ${name} 是 ${told}，而 ${owner} 的表里是 ${is}。`,
  );
  if (!isSilent) return { sentence };
  return {
    sentence,
    cause: text(
      `${owner} had not answered, so nobody could know: then the field has to be null.`,
      `${owner} 当时没有应答，谁也不可能知道：这一格应该是 null。`,
    ),
  };
}

/** What was reported, as far as it has the shape of lines. */
export function linesOf({ operation }: Report): Line[] {
  const value = operation.completion?.value;
  return Array.isArray(value) ? value.filter((line) => typeof line === 'object' && line !== null) : [];
}

const columns = Object.keys(columnOwners) as (keyof Line)[];

/** What tells a line from others counts more than what it says. */
const weights: Partial<Record<keyof Line, number>> = { order: 100, title: 10 };

interface Pair {
  readonly told: Line;
  /** What it should say. */
  readonly line: Line;
}

/** Each line with the one that it is closest to: where a title is not known, an order has several that look alike. */
function paired(lines: readonly Line[], truth: readonly Line[]): Pair[] {
  const left = sorted(truth);
  const unknowns = (line: Line): number => columns.filter((name) => line[name] === null).length;
  const distance = (told: Line, line: Line): number =>
    columns.reduce((sum, name) => (told[name] === line[name] ? sum : sum + (weights[name] ?? 1)), 0);
  // Who says more has fewer lines to choose from.
  const pairs = sorted(lines)
    .sort((a, b) => unknowns(a) - unknowns(b))
    .flatMap((told) => {
      const distances = left.map((line) => distance(told, line));
      const [line] = left.splice(distances.indexOf(Math.min(...distances)), 1);
      return line ? [{ told, line }] : [];
    });
  const order = sorted(truth);
  return pairs.sort((a, b) => order.indexOf(a.line) - order.indexOf(b.line));
}

function sorted(lines: readonly Line[]): Line[] {
  return lines.toSorted((a, b) => a.order - b.order || `${a.title}`.localeCompare(`${b.title}`));
}
