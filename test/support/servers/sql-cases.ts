/** Reads the labeled statements in test/fixtures/sql/. */
import { readFileSync } from 'node:fs';
import { analyze } from '../../../src/common/sql/analyze.ts';
import type { SqlDialect } from '../../../src/common/sql/tokens.ts';

type Row = [source: string, dialect: SqlDialect, sql: string, expected: string, savedShape: string | null];

export const sqlCases = readFileSync(new URL('../../fixtures/sql/statements.ndjson', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line): Row => JSON.parse(line))
  .map(([source, dialect, sql, expected, savedShape]) => ({ source, dialect, sql, expected, savedShape }));

/** Formats the analyzer's result like the labels, such as 'UPDATE writes:stock reads:cart'. */
export function summarizeSql(sql: string, dialect: SqlDialect): string {
  const summaries = analyze(sql, dialect).statements.map(({ verb, writes, reads, lock = '', step = '' }) => {
    const facts = Object.entries({ writes: writes.map(({ table }) => table), reads: reads.toSorted(), lock, step });
    return [verb, ...facts.filter(([, value]) => value.length > 0).map((fact) => fact.join(':'))].join(' ');
  });
  return summaries.join('; ');
}
