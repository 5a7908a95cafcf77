import type { ServiceTools } from 'distributed-lab';

type Order = { id: string };

const STEPS = [
  ['order-service', 'open'],
  ['stock-service', 'reserve'],
  ['account-service', 'charge'],
  ['order-service', 'approve'],
] as const;
const COMPENSATIONS = [
  ['account-service', 'refund'],
  ['stock-service', 'unreserve'],
  ['order-service', 'reject'],
] as const;

export const coordinator = ({ database, call, pause }: ServiceTools) => {
  async function deliver(service: string, operation: string, order: Order): Promise<string> {
    for (let delay = 20; ; delay = Math.min(2 * delay, 200)) {
      const reply = await call<{ state: string }>(service, operation, order).catch(() => null);
      if (reply) return reply.state;
      await pause(delay);
    }
  }

  async function forward(order: Order): Promise<boolean> {
    for (const [service, operation] of STEPS) {
      if ((await deliver(service, operation, order)) !== 'done') return false;
    }
    return true;
  }

  async function execute(order: Order) {
    const state = (await forward(order)) ? 'approved' : 'rejected';
    await database.query('UPDATE saga_log SET state = $2 WHERE id = $1', [order.id, state]);
    if (state === 'rejected') {
      for (const [service, operation] of COMPENSATIONS) await deliver(service, operation, order);
    }
    return { order: order.id, state };
  }

  return {
    async order(order: Order) {
      const request = JSON.stringify(order);
      await database.query("INSERT INTO saga_log VALUES ($1, $2, 'pending')", [order.id, request]);
      return execute(order);
    },

    async recover() {
      const pending = "SELECT request FROM saga_log WHERE state = 'pending'";
      const { rows } = await database.query<{ request: Order }>(pending);
      for (const { request } of rows) await execute(request);
    },
  };
};
