/** Looks up commands in the table of traits. An operation is a command's name in a history, such as 'redis.set'. */
import { otherCommands, redisCommands, type Trait } from './table.ts';

const byOperation = new Map<string, Trait[]>();
for (const [prefix, table] of Object.entries({ 'redis.': redisCommands, '': otherCommands }))
  for (const [trait, names] of Object.entries(table) as [Trait, string][])
    for (const name of names.split(/\s+/)) byOperation.set(prefix + name, [...traitsOf(prefix + name), trait]);

export const knownOperations: readonly string[] = [...byOperation.keys()];

function traitsOf(operation: string): readonly Trait[] {
  return byOperation.get(operation.toLowerCase()) ?? [];
}

/** Returns whether a command has any of the traits. */
export const hasTrait = (operation: string, ...traits: Trait[]): boolean =>
  traitsOf(operation).some((trait) => traits.includes(trait));

export function commandRole(operation: string): 'setup' | 'read' | 'write' {
  if (hasTrait(operation, 'prepares', 'configures', 'housekeeping')) return 'setup';
  return hasTrait(operation, 'readonly') ? 'read' : 'write';
}

/** Returns whether a command calls a script that is allowed to write. */
export const isWritingScript = (operation: string): boolean =>
  hasTrait(operation, 'script') && !hasTrait(operation, 'readonly');

/** Returns whether a Redis command is known to use no other key than its first argument. */
export const usesFirstKey = (operation: string): boolean =>
  operation.startsWith('redis.') &&
  hasTrait(operation, 'readonly', 'write', 'denyoom') &&
  !hasTrait(operation, 'onlyKeys', 'otherKeys', 'script');
