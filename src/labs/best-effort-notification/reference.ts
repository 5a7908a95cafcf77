/** Builds this lab's services on `patterns/best-effort-notification.ts`. A day of retries is scaled down to 750 ms. */
import type { ServiceTools, Session } from 'distributed-lab';
import {
  type Delivery,
  latestNotice,
  type Notice,
  notify,
  receive,
  reconcile,
  sendUntil,
} from '../../patterns/best-effort-notification.ts';

interface Payment {
  readonly order: string;
  readonly customer: string;
  readonly amount: number;
}

/** The timeout for each attempt and the intervals between attempts, in milliseconds. */
const limit = 150;
const intervals = [50, 100, 200, 400];

export const accountService = ({ database, call }: ServiceTools) => {
  /** Treats a call that returns without an error as HTTP 200. */
  const send: Delivery['send'] = (notice) => call('order-service', 'notify', notice).then(() => 200);

  return {
    async pay({ order, customer, amount }: Payment) {
      await database.transaction(async (session) => {
        await session.query("INSERT INTO payment VALUES ($1, $2, $3, 'paid', 1)", [order, customer, amount]);
        await notify(session, { key: order, version: 1, body: 'paid' });
      });
      return { order, state: 'paid' };
    },

    async refund({ order }: { order: string }) {
      await database.transaction(async (session) => {
        const { rows } = await session.query<{ version: number }>(
          "UPDATE payment SET state = 'refunded', version = version + 1 WHERE order_id = $1 RETURNING version",
          [order],
        );
        await notify(session, { key: order, version: rows[0]?.version ?? 0, body: 'refunded' });
      });
      return { order, state: 'refunded' };
    },

    async run() {
      await sendUntil(new AbortController().signal, database, { send, limit, intervals }, 100);
    },

    async payment({ order }: { order: string }) {
      return (await latestNotice(database, order)) ?? null;
    },
  };
};

async function apply({ query }: Session, { key, body }: Notice): Promise<void> {
  await query('UPDATE orders SET status = $2 WHERE id = $1', [key, body]);
  if (body === 'paid') await query('INSERT INTO shipment (order_id) VALUES ($1)', [key]);
}

export const orderService = ({ database, call }: ServiceTools) => ({
  async notify(notice: Notice) {
    return { news: await receive(database, notice, apply) };
  },

  /** Queries every order that may have changed. Refunded orders are final. */
  async reconcile() {
    const { rows } = await database.query<{ id: string }>("SELECT id FROM orders WHERE status <> 'refunded'");
    const ids = rows.map(({ id }) => id);
    const ask = async (order: string): Promise<Notice | undefined> =>
      (await call<Notice | null>('account-service', 'payment', { order })) ?? undefined;
    return reconcile(database, ids, ask, apply);
  },
});
