import type { TestDatabase } from '../../support/patterns/databases.ts';

/**
 * Resolves once the given number of sessions in the database are waiting for a lock.
 * @throws Error if that takes more than 10 seconds.
 */
export async function untilWaiting(database: TestDatabase, sessions = 1): Promise<void> {
  const limit = performance.now() + 10_000;
  const waiting = `SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'`;
  while ((await database.query(waiting)).rowCount < sessions) {
    if (performance.now() > limit) throw new Error('Timed out waiting for sessions to block on a lock.');
  }
}
