/**
 * Decides which errors a Redis command can get, following the `write`, `denyoom` and `loading` flags that COMMAND
 * reports. Unlisted commands get no errors. Source: https://redis.io/docs/latest/commands/command/
 */
import { hasTrait, isWritingScript } from '../commands/traits.ts';

type RedisError = 'READONLY' | 'OOM' | 'LOADING';

/** The distinct commands queued since MULTI, or undefined outside a transaction. */
export type RedisQueue = ReadonlySet<string> | undefined;

export function redisQueueAfter(queue: RedisQueue, name: string): RedisQueue {
  if (name === 'multi') return queue ?? new Set();
  return !queue || hasTrait(`redis.${name}`, 'endsTransaction') ? undefined : new Set(queue).add(name);
}

/** A script fails at its first write. It gets OOM only if that write, whichever it is, can increase memory use. */
function scriptErrors(source: string): RedisError[] {
  const calls = [...source.toLowerCase().matchAll(/\.p?call\b(?:\s*\(\s*['"](\w+)['"])?/g)].map(
    ([, name = '']) => `redis.${name}`,
  );
  // Histories truncate long arguments.
  if (source.endsWith('…')) calls.push('');
  const writes = calls.filter((one) => !hasTrait(one, 'readonly', 'loading'));
  if (writes.length === 0) return ['LOADING'];
  return writes.every((one) => hasTrait(one, 'denyoom')) ? ['READONLY', 'OOM', 'LOADING'] : ['READONLY', 'LOADING'];
}

/** @param name The command's name in lowercase. */
export function redisErrors(name: string, firstArgument: string, queue: RedisQueue): RedisError[] {
  if (isWritingScript(`redis.${name}`)) {
    // Even a replica queues a script, because it cannot know yet whether the script writes.
    if (queue) return ['LOADING'];
    return name === 'eval' ? scriptErrors(firstArgument) : ['READONLY', 'LOADING'];
  }
  // EXEC has the flags of the queued commands.
  const commands = (name === 'exec' ? [...(queue ?? [])] : [name]).map((one) => `redis.${one}`);
  if (commands.some((one) => hasTrait(one, 'denyoom'))) return ['OOM', 'READONLY', 'LOADING'];
  if (commands.some((one) => hasTrait(one, 'write'))) return ['READONLY', 'LOADING'];
  return commands.some((one) => hasTrait(one, 'readonly') && !hasTrait(one, 'loading')) ? ['LOADING'] : [];
}
