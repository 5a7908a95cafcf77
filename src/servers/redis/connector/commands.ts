/** Classifies Redis commands for the decoder. */
import { hasTrait, knownOperations, usesFirstKey } from '../../../common/commands/traits.ts';

export interface CommandTraits {
  /** Whether client libraries use the command for connection setup or health checks. */
  readonly isHousekeeping: boolean;
  /** Whether the command changes how later commands or replies must be decoded. */
  readonly changesState: boolean;
  /**
   * The condition under which the command may affect a lock:
   * - 'first-key': the first argument is a lock key.
   * - 'any-key': any argument is a lock key.
   * - 'key-or-nx': the first argument is a lock key, or the command has the NX option.
   */
  readonly affectsLock: 'always' | 'first-key' | 'any-key' | 'key-or-nx' | 'never';
}

export const isSubscription = (name: string): boolean => hasTrait(`redis.${name}`, 'subscription');

function lockCondition(operation: string): CommandTraits['affectsLock'] {
  if (hasTrait(operation, 'mayConcernLock', 'subscription', 'claims')) return 'always';
  if (!hasTrait(operation, 'changesLock')) return 'never';
  return operation === 'redis.set' ? 'key-or-nx' : usesFirstKey(operation) ? 'first-key' : 'any-key';
}

export function traitsOf(name: string): CommandTraits {
  const operation = `redis.${name.toLowerCase()}`;
  return {
    isHousekeeping: hasTrait(operation, 'housekeeping'),
    changesState: hasTrait(operation, 'changesDecoding', 'subscription'),
    affectsLock: lockCondition(operation),
  };
}

/** Computes a case-insensitive hash, so that a name can be looked up without allocating a string. */
function hash(bytes: Buffer, start: number, end: number): number {
  let sum = 0;
  for (let at = start; at < end; at++) sum = (Math.imul(sum, 131) + ((bytes[at] as number) | 32)) & 0x3fffffff;
  return sum;
}

const ordinary = traitsOf('');
const names = knownOperations.flatMap((operation) => /^redis\.(.+)/.exec(operation)?.[1] ?? []);
const byHash = new Map(names.map((name) => [hash(Buffer.from(name), 0, name.length), traitsOf(name)]));

export function traitsAt(bytes: Buffer, start: number, end: number): CommandTraits {
  return byHash.get(hash(bytes, start, end)) ?? ordinary;
}

/** Returns whether the arguments or the reply may contain a password. */
export function carriesCredentials(name: string, args: readonly string[]): boolean {
  if (name === 'config') return args.some((arg) => /pass|auth|[*?[]/i.test(arg));
  return hasTrait(`redis.${name}`, 'credentials');
}
