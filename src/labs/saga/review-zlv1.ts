import type { ServiceTools } from 'distributed-lab';

type Order = { id: string };
type Saga = { request: Order; state: string };

const START = "INSERT INTO saga_log VALUES ($1, $2, 'started')";
const MOVE = `UPDATE saga_log SET state = CASE WHEN state = $2 THEN $3 ELSE state END
  WHERE id = $1 RETURNING state`;
const RESUMABLE = "SELECT request, state FROM saga_log WHERE state IN ('paid', 'undoing')";

export const coordinator = ({ database, call, pause }: ServiceTools) => {
  async function send(service: string, operation: string, order: Order): Promise<boolean> {
    for (;;) {
      const reply = await call<{ state: string }>(service, operation, order).catch(() => null);
      if (reply) return reply.state === 'done';
      await pause(40);
    }
  }

  async function move({ id }: Order, from: string, to: string): Promise<string> {
    return (await database.query<Saga>(MOVE, [id, from, to])).rows[0]?.state ?? from;
  }

  async function proceed(order: Order, state: string): Promise<string> {
    if (state === 'started') {
      const paid =
        (await send('order-service', 'open', order)) &&
        (await send('stock-service', 'reserve', order)) &&
        (await send('account-service', 'charge', order));
      return proceed(order, await move(order, state, paid ? 'paid' : 'undoing'));
    }
    if (state === 'paid') {
      await send('order-service', 'approve', order);
      return move(order, state, 'approved');
    }
    if (state !== 'undoing') return state;
    await send('account-service', 'refund', order);
    await send('stock-service', 'unreserve', order);
    await send('order-service', 'reject', order);
    return move(order, state, 'rejected');
  }

  return {
    async order(order: Order) {
      await database.query(START, [order.id, JSON.stringify(order)]);
      return { order: order.id, state: await proceed(order, 'started') };
    },

    async recover() {
      const { rows } = await database.query<Saga>(RESUMABLE);
      for (const { request, state } of rows) await proceed(request, state);
    },
  };
};
