/** node-redis queues an array of arguments during the user's call, and encodes the same array just before writing it. */
import type { Origin } from '../channel.ts';
import { afterMethod, beforeMethod, type Class, type ModuleHook } from './patch.ts';
import { redisOrigin } from './redis-origin.ts';
import { type Chunk, expectCommand } from './sockets.ts';

const origins = new WeakMap<object, Origin>();

/**
 * Copies a command array and associates the copy with the current origin. A copy is needed because the program may send
 * the same array from several source lines.
 */
function withOrigin(command: unknown): unknown {
  if (!Array.isArray(command)) return command;
  const origin = redisOrigin(String(command[0]), command.slice(1));
  if (!origin) return command;
  const copy = Object.assign([], command);
  origins.set(copy, origin);
  return copy;
}

function hookQueue({ default: { prototype } }: { default: Class }): void {
  beforeMethod(prototype, 'addCommand', (_queue, args) => {
    args[0] = withOrigin(args[0]);
  });
  beforeMethod(prototype, 'addBatch', (_queue, args) => {
    args[0] = (args[0] as { args?: unknown }[]).map((entry) =>
      entry.args ? { ...entry, args: withOrigin(entry.args) } : entry,
    );
  });
}

function hookEncoder(exports: object): void {
  afterMethod<unknown, Chunk[]>(exports, 'default', (_self, chunks, [command]) => {
    expectCommand(chunks, origins.get(command as object));
  });
}

export const nodeRedisHooks: readonly ModuleHook[] = [
  [/\/@redis\/client\/dist\/lib\/client\/commands-queue\.js$/, hookQueue],
  [/\/@redis\/client\/dist\/lib\/(RESP|client\/RESP2)\/encoder\.js$/, hookEncoder],
];
