/**
 * Makes Postgres statements see skipped time by adding an offset wherever they read the clock. No row changes, so a skip
 * never waits for a lock and never appears as a write.
 */

import type { TimeUse } from '../../common/protocol/time-skips.ts';
import { analyze } from '../../common/sql/analyze.ts';
import { realNow, skippedTime } from '../instrumentation/skipped-time.ts';

export const clockSchema = 'distributed_lab_time';
/** Holds the skipped milliseconds for stored expressions. Unlike a row, a sequence is current in every snapshot. */
export const clockSequence = `${clockSchema}.skipped`;
const storedOffset = `coalesce(pg_sequence_last_value(to_regclass('${clockSequence}')), 0)`;

/** Comments, strings and quoted names. */
const quoted = /--.*|\/\*[\s\S]*?\*\/|\be'(?:[^'\\]|\\[\s\S]|'')*'|'[^']*'|"[^"]*"/.source;
const dollarQuoted = /(?<tag>\$(?:[a-z_]\w*)?\$)[\s\S]*?\k<tag>/.source;
const clockCall = /(?:pg_catalog\.)?(?:now|(?:clock|statement|transaction)_timestamp)\s*\(\s*\)/.source;
const clockKeyword = /(?:current_(?:timestamp|date|time)|localtime(?:stamp)?)\b(?:\s*\(\s*\d\s*\))?/.source;
const clock = `(?<![\\w.$]|\\bas\\s)(?<clock>${clockCall}|${clockKeyword})`;
const inQuery = new RegExp(`${quoted}|${dollarQuoted}|${clock}`, 'gi');
/** In a definition, dollar quotes enclose code. */
const inDefinition = new RegExp(`${quoted}|${clock}`, 'gi');
/** The change journal keeps real time. */
const inSetup = new RegExp(`CREATE TABLE distributed_lab\\.[^;]*|${quoted}|${clock}`, 'gi');
const fixedClock = /'(now|today|yesterday|tomorrow)'|\b(timeofday|age)\s*\(|\b(xact_start|query_start|state_change)\b/i;

function replaceClocks(sql: string, pattern: RegExp, replace: (clock: string) => string): string {
  return sql.replace(pattern, (match, ...rest) => (rest.at(-1).clock ? replace(match) : match));
}

function shifted(clock: string, ms: string | number): string {
  const offset = `${ms} * interval '1 ms'`;
  return /^current_date/i.test(clock) ? `((now() + ${offset})::date)` : `(${clock} + ${offset})`;
}

function isDefinition(statement: string): boolean {
  return analyze(statement, 'postgres').statements.some(
    ({ kind, verb }) => kind === 'schema' || verb === 'DO' || verb === 'PREPARE',
  );
}

export function postgresTimeUse(statement: string): TimeUse | undefined {
  if (fixedClock.test(statement)) return 'fixed-clock';
  if (replaceClocks(statement, inDefinition, () => '') === statement) return undefined;
  return isDefinition(statement) ? 'stored-clock' : 'clock';
}

/** Makes the column defaults in a lab's setup SQL follow skipped time. */
export function setupWithSkippedTime(content: string): string {
  return replaceClocks(content, inSetup, (clock) => shifted(clock, storedOffset));
}

/** The time that had been skipped when each connection's transaction began, because now() is fixed from then on. */
const atTransactionStart = new WeakMap<object, number>();

/** Returns the statement to send in place of `statement`. */
export function withSkippedTime(statement: string, connection: { getTransactionStatus(): string | null }): string {
  const { isEnabled, total } = skippedTime;
  if (!isEnabled || typeof statement !== 'string') return statement;
  if (connection.getTransactionStatus() === 'I') atTransactionStart.set(connection, total);
  if (isDefinition(statement)) return replaceClocks(statement, inDefinition, (clock) => shifted(clock, storedOffset));
  if (total === 0) return statement;
  const rewritten = replaceClocks(statement, inQuery, (clock) => {
    const name = /(\w+)\s*(\(|$)/.exec(clock.toLowerCase())?.[1] ?? '';
    const value = shifted(
      clock,
      /^(clock|statement)_/.test(name) ? total : (atTransactionStart.get(connection) ?? total),
    );
    // The subquery preserves the name of the result column. CALL does not accept subqueries.
    return analyze(statement, 'postgres').verb === 'CALL' ? value : `(SELECT ${value} AS "${name}")`;
  });
  return /\bpg_prepared_xacts\b/i.test(statement) ? withPreparedTimes(rewritten) : rewritten;
}

/** Shadows pg_prepared_xacts, so that a transaction ages only by the skips that happened after it was prepared. */
function withPreparedTimes(statement: string): string {
  const cases = skippedTime.jumps.map(
    ({ at, total }) => `WHEN prepared > ${shifted('statement_timestamp()', Math.floor(at - realNow()))} THEN ${total}`,
  );
  const prepared = shifted('prepared', `CASE ${cases.reverse().join(' ')} ELSE 0 END`);
  const view = `pg_prepared_xacts AS (
    SELECT transaction, gid, ${prepared} AS prepared, owner, database FROM pg_catalog.pg_prepared_xacts)`;
  const { kind, verb, words } = analyze(statement, 'postgres');
  if (words[0] === verb && (kind === 'query' || kind === 'write')) return `WITH ${view} ${statement}`;
  return statement.replace(/^\s*with(\s+recursive)?\b/i, `$& ${view},`);
}
