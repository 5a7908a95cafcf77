/** The baseline: the same two updates in two parallel, uncoordinated transactions. */

import type { Session, TestDatabase } from '../../../test/support/patterns/databases.ts';
import { credit, debit } from './bank.ts';
import type { Contender } from './contender.ts';

export const plain = uncoordinated('two plain commits', (database, change) => database.transaction(change));

/** For comparison, runs each update in autocommit mode, without BEGIN and COMMIT. */
export const bare = uncoordinated('two autocommit statements', (database, change) => change(database));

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
