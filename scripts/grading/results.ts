/** Stores grades in a JSON Lines file and summarizes them. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { SearchCase } from '../../test/support/search/search-cases.ts';
import type { Grade, GradeOptions } from './grade-solution.ts';

export interface Result extends SearchCase, Grade {
  readonly lab: string;
  /** A digest of the solution's name, its code and the options. A batch skips the keys that already have a result. */
  readonly key: string;
  readonly options: GradeOptions;
  readonly complete: boolean;
  readonly seconds: number;
}

/** Returns the results by key. Solutions that could not be tested are omitted, so that a resumed batch runs them. */
export function readResults(file: string): Map<string, Result> {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const results = lines.flatMap((line, i): Result[] => {
    try {
      return line.trim() ? [JSON.parse(line)] : [];
    } catch {
      throw new Error(`Line ${i + 1} of ${file} is not valid JSON. Delete the line, or choose another --out file.`);
    }
  });
  return new Map(results.filter(({ verdict }) => verdict !== 'error').map((result) => [result.key, result]));
}

export function appendResult(file: string, result: Result): void {
  mkdirSync(dirname(file), { recursive: true });
  appendFileSync(file, `${JSON.stringify(result)}\n`);
}

const categories = [
  'caught',
  'missed',
  'correct accepted',
  'correct rejected',
  'incomplete',
  'did not compile',
  'not tested',
] as const;

type Outcome = Pick<Result, 'kind' | 'verdict'>;

export function categoryOf({ kind, verdict }: Outcome): (typeof categories)[number] {
  if (verdict === 'failed') return kind === 'wrong' ? 'caught' : 'correct rejected';
  if (verdict === 'passed') return kind === 'wrong' ? 'missed' : 'correct accepted';
  return ({ incomplete: 'incomplete', 'does-not-compile': 'did not compile', error: 'not tested' } as const)[verdict];
}

export function isExpected({ kind, verdict }: Outcome): boolean {
  return verdict === (kind === 'wrong' ? 'failed' : 'passed');
}

export function formatTotals(results: readonly Outcome[]): string {
  const groups = Object.fromEntries(Map.groupBy(results, categoryOf));
  const wrong = results.filter(({ kind }) => kind === 'wrong').length;
  const counts = categories.map((category) => `${groups[category]?.length ?? 0} ${category}`);
  return `${wrong} wrong and ${results.length - wrong} correct solutions: ${counts.join(', ')}`;
}
