import { decisionLog, TransactionAborted, TwoPhaseCommit } from '../../../src/patterns/two-phase-commit.ts';
import { credit, debit } from './bank.ts';
import type { Contender } from './contender.ts';
import { retryOn } from './contender.ts';

/** Two-phase commit, with the coordinator's decision log in its own database. */
export const twoPhaseCommit: Contender = {
  name: 'two-phase commit',
  goal: 0.38,
  open: async (world) => {
    const databases = { north: world.database('north'), south: world.database('south') };
    const log = world.database('coordinator');
    await log.query(decisionLog);
    const coordinator = new TwoPhaseCommit('bench', databases, log);
    return {
      // When two transactions deadlock, one hits the lock timeout and is retried.
      move: (transfer) =>
        retryOn(TransactionAborted, () =>
          coordinator.transact({
            north: (session) => debit(session, transfer),
            south: (session) => credit(session, transfer),
          }),
        ),
      open: async () => {
        const gids = Object.values(databases).map((database) =>
          database.query<{ gid: string }>('SELECT gid FROM pg_prepared_xacts'),
        );
        return (await Promise.all(gids)).flatMap(({ rows }) => rows.map(({ gid }) => `prepared: ${gid}`));
      },
    };
  },
};
