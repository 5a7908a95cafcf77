/** The measure of all others: the same two changes as two plain transactions at once, which nothing coordinates. */

import type { Session, TestDatabase } from '../../../test/support/databases.ts';
import { credit, debit } from './bank.ts';
import type { Contender } from './contender.ts';

export const plain = uncoordinated('two plain commits', (database, change) => database.transaction(change));

/** For comparison: each change is a transaction by itself, without BEGIN and COMMIT. */
export const bare = uncoordinated('two statements alone', (database, change) => change(database));

type Apply = (database: TestDatabase, change: (session: Session) => Promise<void>) => Promise<void>;

function uncoordinated(name: string, apply: Apply): Contender {
  return {
    name,
    open: async (world) => {
      const [north, south] = [world.database('north'), world.database('south')];
      return {
        move: async (transfer) => {
          await Promise.all([apply(north, (db) => debit(db, transfer)), apply(south, (db) => credit(db, transfer))]);
        },
        open: async () => [],
      };
    },
  };
}
