/** The service that owns the inventory. An in-store sale is a local transaction that involves no coordinator. */
import type { ServiceTools } from 'distributed-lab';

export const stockService = ({ database }: ServiceTools) => ({
  async sell({ item }: { item: string }) {
    await database.query('UPDATE stock SET quantity = quantity - 1 WHERE item = $1', [item]);
    return { sold: item };
  },
});
