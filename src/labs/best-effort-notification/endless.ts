import type { ServiceTools } from 'distributed-lab';
import { notify } from '../../patterns/best-effort-notification.ts';
import * as naive from './naive.ts';

type Notice = naive.Notice;
type Payment = naive.Payment;

/** Treats every notification as new, and never queries for missed notifications. */
export const orderService = naive.orderService;

/** Commits the notification with the payment, then sends it every 100 ms until it is acknowledged. */
export const accountService = ({ database, call, pause }: ServiceTools) => ({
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
    for (;;) {
      const { rows } = await database.query<Notice>(
        "SELECT key, version::int AS version, body FROM notification WHERE state = 'pending' ORDER BY key, version",
      );
      for (const notice of rows) {
        try {
          await call('order-service', 'notify', notice);
        } catch {
          continue;
        }
        await database.query("UPDATE notification SET state = 'acknowledged' WHERE key = $1 AND version = $2", [
          notice.key,
          notice.version,
        ]);
      }
      await pause(100);
    }
  },

  async payment(): Promise<null> {
    return null;
  },
});
