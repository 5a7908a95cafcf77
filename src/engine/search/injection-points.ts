/** The places of a client's code at which a fault can strike: before its first command, and after the reply to each. */
import { commandName, commandPhrase } from '../../checkers/core/message-formatting.ts';
import type { Boundary } from '../../protocol/client-messages.ts';
import {
  isCallByHash,
  isStatement,
  isUnknownScript,
  leavesTransactionOpen,
} from '../../protocol/command-classification.ts';
import type { HistoryEvent, Invoke, SourceLine, Unrecorded } from '../../protocol/history.ts';

/** How the command begins by which a process asks another. */
const calling = 'call ';

export const isCall = (operation: string): boolean => operation.startsWith(calling);

export interface InjectionPoint {
  readonly process: string;
  /** The operation that issues the command: 'release'. */
  readonly during: string;
  readonly side: 'before' | 'after';
  /** Of the command: 'postgres.query'. */
  readonly operation: string;
  readonly service: string;
  /** As people call it: 'COMMIT'. */
  readonly command: string;
  readonly line?: SourceLine;
  /** The operation was over when the command was sent, as with a watchdog's renewal. */
  readonly background?: true;
  /** A transaction is open after the command, and takes it along when it fails. */
  readonly uncommitted?: true;
  /** The code came by only after Redis had answered NOSCRIPT. */
  readonly scriptUnknown?: true;
}

/** Whose places are tried, and in which of its operations, and of commands to which servers; all unless it is said. */
export interface PointFilter {
  readonly process: string;
  readonly during?: readonly string[];
  readonly services?: readonly string[];
}

/**
 * The places that these processes have come by in a run, in the order of their commands. One that a loop comes by again is one
 * place: what is the same line, with the same command, in the same operation.
 */
export function findPoints(
  events: readonly HistoryEvent[],
  visited: readonly PointFilter[],
): readonly InjectionPoint[] {
  const operations = new Map(events.flatMap((event) => (event.type === 'invoke' ? [[event.op, event]] : [])));
  const points = new Map<string, InjectionPoint>();
  const begun = new Set<string>();
  const over = new Set<number>();
  const uncommitted = uncommittedOf(operations.values());
  /** The operations in which Redis has not known a script, and the places that were passed in others. */
  const [refused, usual] = [new Set<number | undefined>(), new Set<string>()];
  for (const event of events) {
    if (isUnknownScript(event)) refused.add(event.parent);
    if (event.type !== 'invoke' && 'op' in event) over.add(event.op);
    if (event.type !== 'invoke' || event.service === undefined || event.parent === undefined) continue;
    const during = operations.get(event.parent)?.operation;
    const after = during === undefined ? undefined : pointAfter(event, during);
    if (!after || !visited.some((one) => includes(one, after))) continue;
    const operation = `${event.process} ${during}`;
    const before = { ...after, side: 'before' as const };
    for (const point of begun.has(operation) ? [after] : [before, after]) {
      const name = pointKey(point);
      if (!refused.has(event.parent) || isCallByHash(event.operation)) usual.add(name);
      if (points.has(name)) continue;
      points.set(name, {
        ...point,
        ...(over.has(event.parent) && { background: true }),
        ...(uncommitted.has(event.op) && { uncommitted: true }),
      });
    }
    begun.add(operation);
  }
  return [...points].map(([name, point]) => (usual.has(name) ? point : { ...point, scriptUnknown: true }));
}

/** The statements after which their operation has a transaction open at that database. */
function uncommittedOf(commands: Iterable<Invoke>): ReadonlySet<number> {
  const [open, found] = [new Set<string>(), new Set<number>()];
  for (const { op, operation, value, parent, service } of commands) {
    if (!isStatement(operation) || !Array.isArray(value)) continue;
    const where = `${parent} ${service}`;
    if (leavesTransactionOpen(String(value[0]), open.delete(where))) {
      open.add(where);
      found.add(op);
    }
  }
  return found;
}

/** Whether it tells of a fault; to stand between two commands is no harm. */
export function isDisruptive(event: HistoryEvent): boolean {
  return event.type === 'fault' && event.fault !== 'stop';
}

function includes({ process, during, services }: PointFilter, point: InjectionPoint): boolean {
  return (
    process === point.process && (during?.includes(point.during) ?? true) && (services?.includes(point.service) ?? true)
  );
}

/** Whether this is the command that a place lies before or after. */
export function isCommandOf(point: InjectionPoint, command: Unrecorded<Invoke>): boolean {
  return pointKey({ ...pointAfter(command, point.during), side: point.side }) === pointKey(point);
}

function pointAfter(command: Unrecorded<Invoke>, during: string): InjectionPoint {
  const { process, operation, service = '', line } = command;
  const phrase = isCall(operation) ? operation.slice(calling.length) : commandPhrase(command);
  return { process, during, side: 'after', operation, service, command: phrase, ...(line ? { line } : {}) };
}

/** What a process has to look out for, to stand at a place. */
export function boundaryOf({ side, during, operation, service, command, line }: InjectionPoint): Omit<Boundary, 'nth'> {
  // Of several statements that one line sends, the statement itself tells which it is.
  const hasVerb = command !== commandName(operation) && !isCall(operation);
  return { side, during, operation, service, ...(line ? { line } : {}), ...(hasVerb ? { words: command } : {}) };
}

/** Places with the same name are one place. */
export function pointKey({ process, during, side, operation, command, service, line }: InjectionPoint): string {
  return [process, during, side, operation, command, service, line?.file, line?.line].join(' ');
}
