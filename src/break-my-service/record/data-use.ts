/** Decides which commands of a request change data, and which requests conflict. */
import { hasTrait } from '../../common/commands/traits.ts';
import { analyzeCommand, isStatement } from '../../common/sql/analyze.ts';
import { isDisjoint } from '../../common/sql/values.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import type { Execution } from '../run/execution.ts';
import { isBookkeeping, isBookkeepingKey, isCacheKey } from '../search/proposals/measures.ts';

export type Use = Pick<Execution, 'command' | 'reply'>;

export interface DataUse {
  readonly commands: readonly Use[];
  readonly writes: readonly Use[];
}

export const isInsert = ({ command }: Use): boolean => command.statement.label.startsWith('INSERT ');

/** Omits sessions, locks, logs and caches, which most requests use. A key that a GET stores is probably a cached copy. */
export function dataUseOf(all: readonly Use[], endpoint: string): DataUse {
  const commands = all.filter(({ command: { key, call, amqp, statement }, reply }) => {
    if (!reply || reply.error || statement.role === 'setup') return false;
    if (call ?? amqp) return !amqp || amqp.message !== undefined;
    return statement.subjects.some((name) =>
      key === undefined ? !isBookkeeping(name.toLowerCase()) : !isBookkeepingKey(name) && !isCacheKey(name),
    );
  });
  const writes = commands.filter(({ command: { key, operation, statement }, reply }) => {
    if (statement.role !== 'write') return false;
    if (isStatement(operation)) return reply !== undefined && (reply.keptValues === true || !isEmptyReply(reply));
    return (
      key === undefined ||
      (endpoint.startsWith('GET ') ? hasTrait(operation, 'accumulates') : !hasTrait(operation, 'expires'))
    );
  });
  return { commands, writes };
}

/** Returns names such as 'UPDATE orders'. Those of keys and calls have no IDs. */
export const labelsOf = ({ writes }: DataUse): string[] => [
  ...new Set(
    writes.map(({ command: { operation, statement } }) => (isStatement(operation) ? statement.label : statement.shape)),
  ),
];

/** Returns whether a write may concern the rows or the key of another command. */
export function affects(write: Use, other: Use, byRow = true): boolean {
  const { subjects } = other.command.statement;
  if (write.command.call ?? write.command.amqp) return false;
  // Only an upsert depends on other rows.
  if (isInsert(other) && !analyzeCommand({ operation: other.command.operation, value: other.command.args }).onConflict)
    return false;
  if (!write.command.statement.subjects.slice(0, 1).some((name) => subjects.includes(name))) return false;
  return !(byRow && subjects.length === 1 && isDisjoint(other.command, write.command));
}

export const affectsAny = (from: DataUse, to: DataUse, byRow = true): boolean =>
  from.writes.some((write) => to.commands.some((other) => affects(write, other, byRow)));

/** If only one of two requests affects the other, they nearly always behave as if that one had come first or last. */
export const conflict = (a: DataUse, b: DataUse, byRow = true): boolean =>
  affectsAny(a, b, byRow) && affectsAny(b, a, byRow);
