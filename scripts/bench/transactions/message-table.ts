import { announcer, enqueue, outboxTables, relay } from '../../../src/patterns/local-message-table.ts';
import { type Handle, Inbox, inboxTables } from '../../../src/patterns/message-inbox.ts';
import { StreamConsumer, type Take } from '../../../src/patterns/stream-consumer.ts';
import { credit, debit } from './bank.ts';
import type { Contender } from './contender.ts';

const stream = 'transfers';
const unsent = 'SELECT id FROM outbox WHERE sent_at IS NULL';

/**
 * Benchmarks the complete transactional outbox pipeline: outbox, relay, stream and inbox. All workers share one relay
 * and one consumer.
 */
export const messageTable: Contender = {
  name: 'message table',
  goal: 0.75,
  open: async (world) => {
    const [north, relayed, south] = [world.database('north'), world.database('north'), world.database('south')];
    await north.query(outboxTables);
    await south.query(inboxTables);
    const announce = announcer(north);
    const ends = new AbortController();
    const { signal } = ends;
    let [sent, arrived] = [0, 0];
    let all = Promise.withResolvers<void>();

    const failed = (error: unknown): void => {
      if (!signal.aborted) process.stderr.write(`message table: ${error}\n`);
    };
    const listen = (channel: string, notify: () => void) => world.listen('north', channel, notify).then(() => () => {});
    const relaying = relay(relayed, await world.redis(), { stream, listen, failed, signal });
    const change: Handle = (session, { payload }) => credit(session, JSON.parse(payload));
    const inbox = new Inbox(south, change, { failed });
    const count: Take = async (deliveries) => {
      const outcomes = await inbox.take(deliveries);
      arrived += outcomes.filter((outcome) => outcome === 'done').length;
      if (arrived === sent) all.resolve();
      return outcomes;
    };
    const consumer = new StreamConsumer(await world.redis(), count, {
      stream,
      group: 'south',
      name: 'one',
      parallel: 2,
      failed,
    });
    const consuming = consumer.run(signal);
    return {
      move: async (transfer) => {
        sent += 1;
        await north.transaction(async (session) => {
          await debit(session, transfer);
          await enqueue(session, `account-${transfer.to}`, JSON.stringify(transfer));
        });
        announce();
      },
      arrived: async () => {
        if (arrived < sent) await all.promise;
        all = Promise.withResolvers();
      },
      open: async () => {
        const { rows } = await north.query<{ id: string }>(unsent);
        return [
          ...rows.map(({ id }) => `unsent: ${id}`),
          ...(arrived < sent ? [`not handled: ${sent - arrived}`] : []),
        ];
      },
      close: async () => {
        ends.abort();
        await Promise.all([relaying, consuming]);
      },
    };
  },
};
