/** Captures the history events that a program's server traffic produces. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { ClientLink } from '../../../src/common/protocol/client-messages.ts';
import { loadWireProtocol } from '../../../src/engine/clients/load-connector.ts';
import { Tracer } from '../../../src/servers/instrumentation/tracer.ts';
import { openTracingRelay } from '../../../src/servers/instrumentation/wire/tracing-relay.ts';

/**
 * Runs `use` as one operation and returns a line per event, such as 'invoke redis.get ["k"]'. Rethrows any error from
 * `use`.
 */
export async function traced(use: (tracer: Tracer) => Promise<unknown>): Promise<string[]> {
  const lines: string[] = [];
  const tracer = new Tracer({ name: 'A', labs: '/', ordinal: 0 }, (message) => {
    if (message.type !== 'event') return;
    const { event } = message;
    if (event.type === 'watch') lines.push(`watch ${event.key} ${event.event}`);
    else lines.push(`${event.type} ${event.operation} ${'error' in event ? event.error : JSON.stringify(event.value)}`);
  });
  let used: Promise<unknown> | undefined;
  await tracer.operation({ op: 0, operation: 'acquire' }, async () => {
    used = use(tracer);
    await used;
    return { type: 'ok' };
  });
  await used;
  return lines;
}

/** Traces the traffic that `use` sends through a relayed link, in the same format as {@link traced}. */
export function relayed(link: ClientLink, use: (link: ClientLink) => Promise<unknown>): Promise<string[]> {
  return traced(async (tracer) => {
    const [wire, within] = [await loadWireProtocol(link.kind), AsyncLocalStorage.snapshot()];
    if (!wire) throw new Error(`There is no wire decoder for ${link.kind}.`);
    const port = await openTracingRelay({
      link,
      wire,
      tracer,
      service: link.kind,
      within: (_, act) => within(act),
      log: console.error,
    });
    await use({ ...link, port });
  });
}
