/** Makes MariaDB statements see skipped time. No stored data changes. */

import type { TimeUse } from '../../common/protocol/time-skips.ts';
import { analyze } from '../../common/sql/analyze.ts';
import { skippedTime } from '../instrumentation/skipped-time.ts';

export function mariaDbTimeUse(statement: string): TimeUse | undefined {
  if (/\bsysdate\s*\(|\btrx_started\b/i.test(statement)) return 'fixed-clock';
  return /\b(now|curdate|curtime)\s*\(|timestamp\b|\b(current|utc)_(date|time)\b/i.test(statement)
    ? 'clock'
    : undefined;
}

/**
 * Sets the statement's clock, which also applies to column defaults and triggers. SYSDATE() ignores the setting, so the
 * change journal keeps real time.
 */
export function withSkippedTime(statement: string): string {
  const { total } = skippedTime;
  if (total === 0) return statement;
  const { kind, words } = analyze(statement, 'mariadb');
  if (kind === 'transaction' || ['SET', 'XA', 'BEGIN'].includes(words[0] ?? '')) return statement;
  return `SET STATEMENT timestamp = UNIX_TIMESTAMP(SYSDATE(6)) + ${total / 1000} FOR ${statement}`;
}
