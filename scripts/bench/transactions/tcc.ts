import { type Call, TccCancelled, TccCoordinator, tccLog } from '../../../src/patterns/tcc-coordinator.ts';
import { type Resource, TccParticipant, TccRefused, tccFence } from '../../../src/patterns/tcc-participant.ts';
import type { Contender } from './contender.ts';
import { retryOn } from './contender.ts';

/** One side of a transfer: an account and an amount in cents. */
type Part = { readonly account: number; readonly cents: number };

/** The participant that debits the account. It reserves the money during the Try phase. */
const leaving: Resource<Part> = {
  async reserve(session, { account, cents }) {
    const { rowCount } = await session.query(
      'UPDATE accounts SET balance = balance - $2, reserved = reserved + $2 WHERE id = $1 AND balance >= $2',
      [account, cents],
    );
    if (rowCount === 0) throw new TccRefused('insufficient funds');
  },
  confirm: `UPDATE accounts SET reserved = reserved - (request->>'cents')::bigint FROM tried WHERE id = (request->>'account')::int`,
  cancel: (session, { account, cents }) =>
    session.query('UPDATE accounts SET balance = balance + $2, reserved = reserved - $2 WHERE id = $1', [
      account,
      cents,
    ]),
};

/**
 * The participant that credits the account. It has nothing to reserve, so Try only inserts a row in the TCC fence
 * table.
 */
const arriving: Resource<Part> = {
  confirm: `UPDATE accounts SET balance = balance + (request->>'cents')::bigint FROM tried WHERE id = (request->>'account')::int`,
};

/** TCC, with the coordinator's log in its own database. */
export const tcc: Contender = {
  name: 'TCC',
  goal: 0.36,
  open: async (world) => {
    const [north, south, log] = [world.database('north'), world.database('south'), world.database('coordinator')];
    await Promise.all([north.query(tccFence), south.query(tccFence), log.query(tccLog)]);
    const participants = { north: new TccParticipant(north, leaving), south: new TccParticipant(south, arriving) };
    const call: Call = (service, operation, request) => {
      const participant = participants[service as keyof typeof participants];
      return participant[operation as 'try' | 'confirm' | 'cancel'](request as { branch: string; request: Part });
    };
    const coordinator = new TccCoordinator('bench', Object.keys(participants), log, call);
    return {
      // Retry a transaction that was canceled by a lock timeout.
      move: ({ from, to, cents }) =>
        retryOn(TccCancelled, () =>
          coordinator.run([
            { service: 'north', request: { account: from, cents } },
            { service: 'south', request: { account: to, cents } },
          ]),
        ),
      open: async () => {
        const tried = "SELECT branch FROM tcc_fence WHERE state = 'tried'";
        const found = await Promise.all([north, south].map((database) => database.query<{ branch: string }>(tried)));
        return found.flatMap(({ rows }) => rows.map(({ branch }) => `tried: ${branch}`));
      },
    };
  },
};
