import type { ServiceTools, Session } from 'distributed-lab';

interface Payment {
  readonly order: string;
  readonly customer: string;
  readonly amount: number;
}

/** The state of the payment for order `key`. `version` increases with each state change. */
interface Notice {
  readonly key: string;
  readonly version: number;
  readonly body: 'paid' | 'refunded';
}

const maxAttempts = 5;

export const accountService = ({ database, call, pause }: ServiceTools) => {
  /** Stores a notification, which commits or rolls back together with the payment change. */
  async function storeNotification({ query }: Session, { key, version, body }: Notice): Promise<void> {
    await query('INSERT INTO notification (key, version, body) VALUES ($1, $2, $3)', [
      key,
      version,
      JSON.stringify(body),
    ]);
  }

  async function setFinalState({ key, version }: Notice, state: 'acknowledged' | 'given up'): Promise<void> {
    await database.query('UPDATE notification SET state = $3 WHERE key = $1 AND version = $2', [key, version, state]);
  }

  /** Sends all due notifications. Records each attempt first, in case the process crashes. */
  async function sendDue(): Promise<void> {
    const { rows } = await database.query<Notice & { readonly tries: number }>(
      `UPDATE notification SET tries = tries + 1, next_try = now() + 50 * 2 ^ tries * interval '1 ms'
       WHERE state = 'pending' AND next_try <= now()
       RETURNING key, version::int AS version, body, tries`,
    );
    await Promise.all(
      rows.map(async ({ tries, ...notice }) => {
        if (tries > maxAttempts) return setFinalState(notice, 'given up');
        try {
          await call('order-service', 'notify', notice);
        } catch {
          if (tries === maxAttempts) await setFinalState(notice, 'given up');
          return;
        }
        await setFinalState(notice, 'acknowledged');
      }),
    );
  }

  return {
    async pay({ order, customer, amount }: Payment) {
      await database.transaction(async (session) => {
        await session.query("INSERT INTO payment VALUES ($1, $2, $3, 'paid', 1)", [order, customer, amount]);
        await storeNotification(session, { key: order, version: 1, body: 'paid' });
      });
      return { order, state: 'paid' };
    },

    async refund({ order }: { order: string }) {
      await database.transaction(async (session) => {
        const { rows } = await session.query<{ version: number }>(
          "UPDATE payment SET state = 'refunded', version = version + 1 WHERE order_id = $1 RETURNING version",
          [order],
        );
        await storeNotification(session, { key: order, version: rows[0]?.version ?? 0, body: 'refunded' });
      });
      return { order, state: 'refunded' };
    },

    async run() {
      for (;;) {
        await sendDue();
        await pause(50);
      }
    },

    async payment({ order }: { order: string }) {
      const { rows } = await database.query<Notice>(
        'SELECT order_id AS key, version, state AS body FROM payment WHERE order_id = $1',
        [order],
      );
      return rows[0] ?? null;
    },
  };
};

export const orderService = ({ database, call }: ServiceTools) => {
  /** Applies a notification, unless the same or a newer version has already been applied. */
  async function applyNotification({ key, version, body }: Notice): Promise<void> {
    await database.transaction(async ({ query }) => {
      const { rowCount: changed } = await query(
        `INSERT INTO received (key, version) VALUES ($1, $2)
         ON CONFLICT (key) DO UPDATE SET version = EXCLUDED.version WHERE received.version < EXCLUDED.version`,
        [key, version],
      );
      if (changed === 0) return;
      await query('UPDATE orders SET status = $2 WHERE id = $1', [key, body]);
      if (body === 'paid') await query('INSERT INTO shipment (order_id) VALUES ($1)', [key]);
    });
  }

  return {
    notify: applyNotification,

    async reconcile() {
      // A refund is final. Any other order may have changed.
      const { rows } = await database.query<{ id: string }>("SELECT id FROM orders WHERE status <> 'refunded'");
      for (const { id } of rows) {
        const latest = await call<Notice | null>('account-service', 'payment', { order: id });
        if (latest) await applyNotification(latest);
      }
    },
  };
};
