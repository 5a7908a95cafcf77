import type { ServiceTools } from 'distributed-lab';

type Order = { id: string };

const BEGIN = "INSERT INTO saga_log VALUES ($1, $2, 'active')";
const CLOSE = "UPDATE saga_log SET state = $2 WHERE id = $1 AND state = 'active'";
const ACTIVE = "SELECT request FROM saga_log WHERE state = 'active'";

export const coordinator = ({ database, call, pause }: ServiceTools) => {
  async function invoke(service: string, operation: string, order: Order): Promise<string> {
    for (;;) {
      const reply = await call<{ state: string }>(service, operation, order).catch(() => null);
      if (reply) return reply.state;
      await pause(30);
    }
  }

  async function step(service: string, operation: string, order: Order): Promise<void> {
    const state = await invoke(service, operation, order);
    if (state !== 'done') throw new Error(`${operation} of ${order.id} was ${state}`);
  }

  async function close({ id }: Order, state: string) {
    await database.query(CLOSE, [id, state]);
    return { order: id, state };
  }

  async function fulfill(order: Order) {
    try {
      await step('order-service', 'open', order);
      await step('stock-service', 'reserve', order);
      await step('account-service', 'charge', order);
      await step('order-service', 'approve', order);
      return await close(order, 'approved');
    } catch {
      await invoke('account-service', 'refund', order);
      await invoke('stock-service', 'unreserve', order);
      await invoke('order-service', 'reject', order);
      return close(order, 'rejected');
    }
  }

  return {
    async order(order: Order) {
      await database.query(BEGIN, [order.id, JSON.stringify(order)]);
      return fulfill(order);
    },

    async recover() {
      const { rows } = await database.query<{ request: Order }>(ACTIVE);
      for (const { request } of rows) await fulfill(request);
    },
  };
};
