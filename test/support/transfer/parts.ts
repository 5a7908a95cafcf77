/** Two banks with separate databases, and a transfer service that omits error handling so that faults are visible. */
import type { PartTools, ServiceTools } from '../../../src/common/learner-api/api.ts';

interface Amount {
  readonly id: string;
  readonly amount: number;
}

interface Transfer extends Amount {
  readonly from: string;
  readonly to: string;
}

export const bank = ({ database, name, pause }: ServiceTools) => ({
  async change({ id, amount }: Amount) {
    return database.transaction(async ({ query }) => {
      await query('INSERT INTO change (id, amount) VALUES ($1, $2)', [id, amount]);
      const { rows } = await query<{ balance: number }>('UPDATE account SET balance = balance + $1 RETURNING balance', [
        amount,
      ]);
      return { bank: name, balance: rows[0]?.balance };
    });
  },

  async balance() {
    const { rows } = await database.query<{ balance: number }>('SELECT balance FROM account');
    return rows[0]?.balance;
  },

  async wait({ ms }: { ms: number }) {
    await pause(ms);
  },

  async chatter() {
    return 'x'.repeat(70_000);
  },
});

export const mover = ({ call }: PartTools) => ({
  async transfer({ id, from, to, amount }: Transfer) {
    await call(from, 'change', { id, amount: -amount });
    await call(to, 'change', { id, amount });
    return { id, moved: amount };
  },
});
