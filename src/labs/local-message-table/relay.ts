/** The relay used with every client in this lab. It publishes committed outbox rows to the stream. */
import type { BrokerTools, ServiceTools } from 'distributed-lab';
import { relay as carry, type Streams } from '../../patterns/local-message-table.ts';

export const relay = ({ database, broker }: ServiceTools & BrokerTools) => ({
  async run() {
    // Without LISTEN, the relay must poll often. The idle timeout is long enough for a busy machine.
    const options = { stream: 'messages', pollInterval: 100, idleTimeout: 10_000 };
    // Send each message as a separate command, so that it is visible on the timeline.
    const streams = { xadd: (...entry: Parameters<Streams['xadd']>) => broker.xadd(...entry) };
    await carry(database, streams, { ...options, signal: new AbortController().signal });
  },

  /** Forgets which rows were sent, as a crash before the relay's COMMIT does. The relay then publishes them again. */
  async resend() {
    await database.query('UPDATE outbox SET sent_at = NULL WHERE sent_at IS NOT NULL');
  },
});
