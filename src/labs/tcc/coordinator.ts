/**
 * The lab's TCC coordinator. Like Seata's, it logs each order before the first Try and logs the decision before the
 * first Confirm or Cancel. It never revisits a finished transaction.
 */
import type { ServiceTools } from 'distributed-lab';

interface Order {
  readonly id: string;
}

type Outcome = 'confirm' | 'cancel';

/** Participants are notified in this sequence, so that an order is paid for before it is marked as placed. */
const services = ['account-service', 'stock-service', 'order-service'] as const;
/** Maximum number of attempts per Confirm or Cancel. If all attempts fail, the next recovery run retries the call. */
const attempts = 8;

export const coordinator = ({ database, call, pause }: ServiceTools) => {
  const ask = (service: string, operation: string, order: Order): Promise<{ readonly state: string }> =>
    call(service, operation, { branch: order.id, request: order });

  /** Sends Try and returns whether the service accepted it. A Try that gets no response may still take effect. */
  async function hasTried(service: string, order: Order): Promise<boolean> {
    try {
      return (await ask(service, 'try', order)).state === 'tried';
    } catch {
      return false;
    }
  }

  /** Sends Confirm or Cancel with retries, and returns whether the service acknowledged it. */
  async function notify(service: string, outcome: Outcome, order: Order): Promise<boolean> {
    for (let attempt = 0; attempt < attempts; attempt += 1) {
      if (attempt > 0) await pause(Math.min(10 * 2 ** attempt, 200));
      try {
        await ask(service, outcome, order);
        return true;
      } catch {}
    }
    return false;
  }

  /** Logs a decision unless one already exists, and returns the logged decision. */
  async function decide({ id }: Order, outcome: Outcome): Promise<Outcome> {
    const { rows } = await database.query<{ state: Outcome }>(
      `UPDATE tcc_log SET state = CASE state WHEN 'trying' THEN $2 ELSE state END WHERE id = $1 RETURNING state`,
      [id, outcome],
    );
    return (rows[0] as { state: Outcome }).state;
  }

  /** Sends the decision to every service, regardless of its response to Try, because a Try may still be in flight. */
  async function end(order: Order, outcome: Outcome): Promise<void> {
    const acknowledged: boolean[] = [];
    for (const service of services) acknowledged.push(await notify(service, outcome, order));
    if (acknowledged.every(Boolean))
      await database.query(`UPDATE tcc_log SET state = 'ended' WHERE id = $1`, [order.id]);
  }

  return {
    async order(order: Order) {
      await database.query(`INSERT INTO tcc_log VALUES ($1, $2, 'trying')`, [order.id, JSON.stringify(order)]);
      const tried = await Promise.all(services.map((service) => hasTried(service, order)));
      const outcome = await decide(order, tried.every(Boolean) ? 'confirm' : 'cancel');
      await end(order, outcome);
      return { order: order.id, state: outcome === 'confirm' ? 'placed' : 'cancelled' };
    },

    /** Finishes every open transaction according to its logged decision, and cancels those that have no decision. */
    async recover() {
      const { rows } = await database.query<{ request: Order }>(
        `SELECT request FROM tcc_log WHERE state <> 'ended' ORDER BY id`,
      );
      for (const { request } of rows) await end(request, await decide(request, 'cancel'));
    },
  };
};
