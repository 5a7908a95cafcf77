/**
 * ioredis creates a Command during the user's call and encodes it later, possibly after holding it in a pipeline or the
 * offline queue.
 */
import type { Origin } from '../channel.ts';
import { afterMethod, type Class, type ModuleHook, wrapMethod } from './patch.ts';
import { redisOrigin } from './redis-origin.ts';
import { type Chunk, describingWrites, type Span } from './sockets.ts';

interface Command {
  readonly name: string;
  readonly args: readonly unknown[];
}

const origins = new WeakMap<Command, Origin>();
/** A pipeline collects its encoded commands in a stream object, which writes them as one chunk. */
const pipelines = new WeakMap<object, Span[]>();
/** Commands that the current `sendCommand` call has encoded but not yet written. */
let encoded: Span[] | undefined;

function hookCommand({ default: { prototype } }: { default: Class }): void {
  afterMethod<Command, void>(prototype, 'initPromise', (command) => {
    const origin = origins.get(command) ?? redisOrigin(command.name, command.args);
    if (origin) origins.set(command, origin);
  });
  afterMethod<Command, Chunk>(prototype, 'toWritable', (command, chunk) => {
    encoded?.push({ bytes: Buffer.byteLength(chunk), origin: origins.get(command) });
  });
}

function spansOf(stream: unknown): Span[] {
  if (typeof stream !== 'object' || !stream) return [];
  let spans = pipelines.get(stream);
  if (!spans) {
    spans = [];
    pipelines.set(stream, spans);
  }
  return spans;
}

function hookClient({ default: { prototype } }: { default: Class }): void {
  wrapMethod<{ stream?: unknown }>(prototype, 'sendCommand', (sendCommand, client, args) => {
    const outer = encoded;
    const unwritten = spansOf(args[1]);
    const describe = (socket: unknown, chunk: Chunk): Span[] | undefined => {
      if (socket !== client.stream) return undefined;
      const spans = unwritten.splice(0);
      return spans.reduce((sum, { bytes }) => sum + bytes, 0) === Buffer.byteLength(chunk) ? spans : [];
    };
    encoded = unwritten;
    try {
      return describingWrites(describe, () => sendCommand.apply(client, args));
    } finally {
      encoded = outer;
    }
  });
}

export const ioredisHooks: readonly ModuleHook[] = [
  [/\/ioredis\/built\/[Cc]ommand\.js$/, hookCommand],
  [/\/ioredis\/built\/(Redis|redis\/index)\.js$/, hookClient],
];
