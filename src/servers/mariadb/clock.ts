/** Makes MariaDB and MySQL statements see skipped time. No stored data changes. */

import type { TimeUse } from '../../common/protocol/time-skips.ts';
import { analyze } from '../../common/sql/analyze.ts';
import { tokenize } from '../../common/sql/tokens.ts';
import { realNow, skippedTime } from '../instrumentation/skipped-time.ts';

const acceptsHints: ReadonlySet<string> = new Set(['SELECT', 'INSERT', 'REPLACE', 'UPDATE', 'DELETE']);

export function mariaDbTimeUse(statement: string): TimeUse | undefined {
  if (/\bsysdate\s*\(|\btrx_started\b/i.test(statement)) return 'fixed-clock';
  return /\b(now|curdate|curtime)\s*\(|timestamp\b|\b(current|utc)_(date|time)\b/i.test(statement)
    ? 'clock'
    : undefined;
}

/**
 * Sets the statement's clock, which also applies to column defaults and triggers. SYSDATE() ignores the setting, so the
 * change journal keeps real time.
 * @param mySqlOffset On MySQL, the server's clock minus {@link realNow}, in milliseconds.
 */
export function withSkippedTime(statement: string, mySqlOffset?: number): string {
  const { total } = skippedTime;
  if (total === 0) return statement;
  const { kind, words } = analyze(statement, 'mariadb');
  if (kind === 'transaction' || ['SET', 'XA', 'BEGIN'].includes(words[0] ?? '')) return statement;
  if (mySqlOffset === undefined)
    return `SET STATEMENT timestamp = UNIX_TIMESTAMP(SYSDATE(6)) + ${total / 1000} FOR ${statement}`;
  // MySQL takes the setting as a hint, which must be a constant and follow the outermost verb.
  const time = ((mySqlOffset + realNow() + total) / 1000).toFixed(6);
  let [depth, offset] = [0, 0];
  const verbs = tokenize(statement, 'mariadb').flatMap(({ text }) => {
    offset += text.length;
    depth += Number(text === '(') - Number(text === ')');
    return acceptsHints.has(text.toUpperCase()) ? { depth, end: offset } : [];
  });
  const { end } = verbs.find((verb) => verb.depth === 0) ?? verbs[0] ?? {};
  return end ? `${statement.slice(0, end)} /*+ SET_VAR(timestamp = ${time}) */${statement.slice(end)}` : statement;
}
