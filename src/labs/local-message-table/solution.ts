import type { BrokerTools, ServiceTools, Session } from 'distributed-lab';

interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

interface Message {
  readonly key: string;
  readonly number: number;
  readonly payload: string;
}

type Entries = readonly (readonly [id: string, fields: readonly string[]])[];

const maxAttempts = 5;

export const orderService = ({ database }: ServiceTools & BrokerTools) => ({
  async order(order: Order) {
    const { id, customer, item, quantity, amount } = order;
    await database.transaction(async ({ query }) => {
      await query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5, 'placed')", [id, customer, item, quantity, amount]);
      // The outbox row commits or rolls back with the order. The relay publishes it.
      await query('INSERT INTO outbox (key, number, payload) SELECT $1, number, $2 FROM outbox_number($1) AS number', [
        customer,
        JSON.stringify(order),
      ]);
    });
    return { id };
  },
});

export const stockService = ({ database, broker, pause }: ServiceTools & BrokerTools) => {
  /** Processes a message once. Parks the message if an earlier one with the same key is parked. */
  async function handle({ query }: Session, { key, number, payload }: Message): Promise<void> {
    const blockers = 'SELECT FROM inbox_trouble WHERE key = $1 AND number <= $2 AND parked LIMIT 1';
    const { rowCount: parked } = await query(blockers, [key, number]);
    if (parked > 0) return park(query, { key, number, payload }, 0, 'waits behind another');
    const { rowCount: inserted } = await query(
      'INSERT INTO inbox (key, number) VALUES ($1, $2) ON CONFLICT DO NOTHING',
      [key, number],
    );
    if (inserted === 0) return;
    const { id, item, quantity }: Order = JSON.parse(payload);
    await query('INSERT INTO withdrawal (order_id, item, quantity) VALUES ($1, $2, $3)', [id, item, quantity]);
  }

  async function park(query: Session['query'], message: Message, tries: number, error: string): Promise<void> {
    const { key, number, payload } = message;
    await query(
      `INSERT INTO inbox_trouble (key, number, payload, tries, error, parked) VALUES ($1, $2, $3, $4, $5, true)
       ON CONFLICT DO NOTHING`,
      [key, number, payload, tries, error],
    );
  }

  /** Retries a message a few times, then parks it for an operator to inspect. */
  async function handleWithRetries(message: Message): Promise<void> {
    for (let tries = 1; ; tries += 1) {
      try {
        return await database.transaction((session) => handle(session, message));
      } catch (error) {
        if (tries === maxAttempts) return park(database.query, message, tries, String(error));
        await pause(20);
      }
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
        for (const [id, fields] of entries) {
          await handleWithRetries(messageOf(fields));
          await broker.xack('messages', 'stock', id);
        }
      }
    },
  };
};

function messageOf(fields: readonly string[]): Message {
  const field = (name: string): string => fields.find((_, i) => i % 2 === 1 && fields[i - 1] === name) ?? '';
  return { key: field('key'), number: Number(field('number')), payload: field('payload') };
}
