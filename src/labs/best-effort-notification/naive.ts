import type { ServiceTools } from 'distributed-lab';

/** A customer's payment for an order. `amount` is in cents. */
export interface Payment {
  readonly order: string;
  readonly customer: string;
  readonly amount: number;
}

/** The state of the payment for order `key`. `version` increases with each state change. */
export interface Notice {
  readonly key: string;
  readonly version: number;
  readonly body: 'paid' | 'refunded';
}

/** Notifies the order service once, without retrying. */
export const accountService = ({ database, call }: ServiceTools) => {
  async function sendNotification(notice: Notice): Promise<void> {
    // The payment succeeds even if the notification fails.
    await call('order-service', 'notify', notice).catch(() => {});
  }

  return {
    async pay({ order, customer, amount }: Payment) {
      await database.query("INSERT INTO payment VALUES ($1, $2, $3, 'paid', 1)", [order, customer, amount]);
      await sendNotification({ key: order, version: 1, body: 'paid' });
      return { order, state: 'paid' };
    },

    async refund({ order }: { order: string }) {
      const { rows } = await database.query<{ version: number }>(
        "UPDATE payment SET state = 'refunded', version = version + 1 WHERE order_id = $1 RETURNING version",
        [order],
      );
      await sendNotification({ key: order, version: rows[0]?.version ?? 0, body: 'refunded' });
      return { order, state: 'refunded' };
    },

    async run() {},

    /** Returns the current state of an order's payment. */
    async payment({ order }: { order: string }) {
      const { rows } = await database.query<Notice>(
        'SELECT order_id AS key, version, state AS body FROM payment WHERE order_id = $1',
        [order],
      );
      return rows[0] ?? null;
    },
  };
};

/** Applies every notification, including duplicates. */
export const orderService = ({ database }: ServiceTools) => ({
  async notify({ key, body }: Notice) {
    await database.transaction(async ({ query }) => {
      await query('UPDATE orders SET status = $2 WHERE id = $1', [key, body]);
      if (body === 'paid') await query('INSERT INTO shipment (order_id) VALUES ($1)', [key]);
    });
  },

  async reconcile() {},
});
