import type { ServiceTools } from 'distributed-lab';

const transfer = `
  UPDATE account SET balance = balance + CASE owner WHEN 'ann' THEN $1::bigint ELSE -$1::bigint END
  WHERE owner IN ('ann', 'bob')`;

/** Tops up Ann's account from Bob's. An amount of 0 only locks the accounts until the commit. */
export const bank = ({ database }: ServiceTools) => ({
  async topUp({ amount }: { amount: number }): Promise<void> {
    await database.transaction(({ query }) => query(transfer, [amount]));
  },
});
