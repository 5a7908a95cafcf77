/** Classifies Redis commands for the decoder. */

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

export const subscriptionCommands: ReadonlySet<string> = new Set(
  'subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe'.split(' '),
);

const ordinary: CommandTraits = { isHousekeeping: false, changesState: false, affectsLock: 'never' };
const groups: readonly (readonly [names: string, traits: Partial<CommandTraits>])[] = [
  ['auth command hello info ping quit', { isHousekeeping: true }],
  ['client select', { isHousekeeping: true, changesState: true }],
  ['multi exec discard reset monitor sync psync', { changesState: true, affectsLock: 'always' }],
  [[...subscriptionCommands].join(' '), { changesState: true, affectsLock: 'always' }],
  ['setnx msetnx hsetnx eval evalsha fcall script flushall flushdb swapdb blpop', { affectsLock: 'always' }],
  ['set', { affectsLock: 'key-or-nx' }],
  ['del unlink rename renamenx copy mset', { affectsLock: 'any-key' }],
  ['expire pexpire expireat pexpireat persist setex psetex getset getdel getex', { affectsLock: 'first-key' }],
  ['delex delifeq move restore hset hmset hdel hincrby zadd zrem zremrangebyscore', { affectsLock: 'first-key' }],
];

/** Computes a case-insensitive hash, so that a name can be looked up without allocating a string. */
function hash(bytes: Buffer, start: number, end: number): number {
  let sum = 0;
  for (let at = start; at < end; at++) sum = (Math.imul(sum, 131) + ((bytes[at] as number) | 32)) & 0x3fffffff;
  return sum;
}

const byName = new Map(
  groups.flatMap(([names, traits]) => names.split(' ').map((name) => [name, { ...ordinary, ...traits }] as const)),
);
const byHash = new Map([...byName].map(([name, traits]) => [hash(Buffer.from(name), 0, name.length), traits]));

export function traitsOf(name: string): CommandTraits {
  return byName.get(name.toLowerCase()) ?? ordinary;
}

export function traitsAt(bytes: Buffer, start: number, end: number): CommandTraits {
  return byHash.get(hash(bytes, start, end)) ?? ordinary;
}

/** Returns whether the arguments or the reply may contain a password. */
export function carriesCredentials(name: string, args: readonly string[]): boolean {
  if (name === 'config') return args.some((arg) => /pass|auth|[*?[]/i.test(arg));
  return name === 'auth' || name === 'hello' || name === 'acl' || name === 'migrate';
}
