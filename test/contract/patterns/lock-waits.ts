import type { TestDatabase } from '../../support/databases.ts';

/** Resolves when so many sessions of the database wait for a lock. @throws after 10 s */
export async function untilWaiting(database: TestDatabase, sessions = 1): Promise<void> {
  const limit = performance.now() + 10_000;
  const waiting = `SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'`;
  while ((await database.query(waiting)).rowCount < sessions) {
    if (performance.now() > limit) throw new Error('nobody waits for a lock');
  }
}
