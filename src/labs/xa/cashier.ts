/** The service that owns the accounts. Charging for a coffee is a local transaction that involves no coordinator. */
import type { ServiceTools } from 'distributed-lab';

export const cashier = ({ database }: ServiceTools) => ({
  async charge({ customer, amount }: { customer: string; amount: number }) {
    await database.query(
      `UPDATE account SET balance = balance + IF(owner = 'shop', ?, -?) WHERE owner IN ('shop', ?) ORDER BY owner`,
      [amount, amount, customer],
    );
    return { charged: amount };
  },
});
