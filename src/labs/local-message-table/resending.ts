import type { BrokerTools, ServiceTools } from 'distributed-lab';
import { enqueue } from '../../patterns/local-message-table.ts';
import type { Order } from './naive.ts';

type Entries = readonly (readonly [id: string, fields: readonly string[]])[];

/** Keeps each message in the outbox until the consumer confirms it. */
export const orderService = ({ database, broker, pause }: ServiceTools & BrokerTools) => {
  /** Returns false if no message is waiting for a confirmation. */
  async function scan(): Promise<boolean> {
    if ((await database.query('SELECT FROM outbox LIMIT 1')).rowCount === 0) return false;
    // Delete the messages that the consumer has confirmed.
    for (const [id, [, key, , number]] of await broker.xrange('confirmations', '-', '+')) {
      await database.query('DELETE FROM outbox WHERE key = $1 AND number = $2', [key, number]);
      await broker.xdel('confirmations', id);
    }
    // Make the relay resend any message that is still unconfirmed after one second.
    await database.query("UPDATE outbox SET sent_at = NULL WHERE sent_at < now() - interval '1 s'");
    return true;
  }

  async function resendUntilConfirmed(): Promise<void> {
    while (await scan().catch(() => true)) await pause(400);
  }

  // A crash may have left unconfirmed messages, so scan at startup too.
  let scans = resendUntilConfirmed();

  return {
    async order(order: Order) {
      const { id, customer, item, quantity, amount } = order;
      try {
        await database.transaction(async (session) => {
          const values = [id, customer, item, quantity, amount];
          await session.query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", values);
          await enqueue(session, customer, JSON.stringify(order));
        });
      } finally {
        // Scan in the background, even after an error, because the order may have committed.
        scans = scans.then(resendUntilConfirmed);
      }
      return { id };
    },
  };
};

/** Processes each message once, and confirms every copy. Retries a failing message until it succeeds. */
export const stockService = ({ database, broker, pause }: ServiceTools & BrokerTools) => {
  async function handle(key: string, number: string, { id, item, quantity }: Order): Promise<boolean> {
    try {
      await database.transaction(async ({ query }) => {
        const remember = 'INSERT INTO inbox (key, number) VALUES ($1, $2) ON CONFLICT DO NOTHING';
        if ((await query(remember, [key, number])).rowCount === 0) return;
        await query('INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)', [id, item, quantity]);
      });
      return true;
    } catch {
      return false;
    }
  }

  return {
    async run() {
      await broker.xgroup('CREATE', 'messages', 'stock', '0', 'MKSTREAM').catch(() => {});
      // Read this consumer's pending (unacknowledged) messages first, then new messages.
      let from = '0';
      for (;;) {
        const asked = ['COUNT', 10, 'BLOCK', 1000, 'STREAMS', 'messages', from] as const;
        const answer = (await broker.xreadgroup('GROUP', 'stock', 'stock', ...asked)) as [string, Entries][] | null;
        const entries = answer?.[0]?.[1] ?? [];
        if (entries.length === 0) from = '>';
        for (const [id, [, key = '', , number = '', , payload = '']] of entries) {
          while (!(await handle(key, number, JSON.parse(payload)))) await pause(50);
          // The consumer confirms each message after its transaction commits.
          await broker.xadd('confirmations', '*', 'key', key, 'number', number);
          await broker.xack('messages', 'stock', id);
        }
      }
    },
  };
};
