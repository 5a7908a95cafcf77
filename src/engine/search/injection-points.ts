/** Finds the injection points in a client's code: before an operation's first command, and after each response. */

import type { Boundary } from '../../common/protocol/client-messages.ts';
import type { HistoryEvent, Invoke, SourceLine, Unrecorded } from '../../common/protocol/history.ts';
import {
  effectOf,
  isCallByHash,
  isUnknownScript,
  leavesTransactionOpen,
} from '../../common/run-model/command-classification.ts';
import type { Interval } from '../../common/run-model/fault-intervals.ts';
import { possibleErrors, type ServerErrorCode } from '../../common/servers/server-errors.ts';
import { analyzeCommand, isStatement } from '../../common/sql/analyze.ts';
import { statementPhrase } from '../../common/sql/predicates.ts';
import { commandName, commandPhrase } from '../../common/verdicts/display-names.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';

/** The prefix of commands that call another process. */
const callPrefix = 'call ';

export const isCall = (operation: string): boolean => operation.startsWith(callPrefix);

export interface InjectionPoint {
  readonly process: string;
  /** The operation that issues the command, such as 'release'. */
  readonly during: string;
  readonly side: 'before' | 'after';
  /** The command's operation name, such as 'postgres.query'. */
  readonly operation: string;
  readonly service: string;
  /** The command's display name, such as 'COMMIT'. */
  readonly command: string;
  readonly line?: SourceLine;
  /**
   * Set if the command has no source line although the run also sent it from a known line. The point then matches only
   * commands without a line, such as a library's lease renewals. Any other point without a line matches every line.
   */
  readonly unlocated?: true;
  /** Set if the command was sent after its operation completed, such as a watchdog's lease renewal. */
  readonly background?: true;
  /** Set if the command is part of a transaction that is still open and could be rolled back. */
  readonly uncommitted?: true;
  /** Set if the code reached this point only after Redis returned NOSCRIPT. */
  readonly scriptUnknown?: true;
  /** Set if the operation continued or ended without waiting for the command's response. */
  readonly concurrent?: true;
  /** Set if the command is known not to write. */
  readonly effect?: 'none' | 'reads';
  /** Set if the point lies between a read and the same operation's write of that key or table. */
  readonly checkThenAct?: true;
  /** The numbers of the later executions whose arguments, result or preceding command were of a new kind. */
  readonly variants?: readonly number[];
  /** The errors that a real server can return for the command. */
  readonly errors?: readonly ServerErrorCode[];
}

/** Returns whether the point follows a command whose effect survives a crash. */
export function hasEffect({ side, uncommitted, effect, command }: InjectionPoint): boolean {
  return side === 'after' && !uncommitted && !effect && command !== 'ROLLBACK';
}

/** Selects a process's injection points by operation and by server. An omitted list matches everything. */
export interface PointFilter {
  readonly process: string;
  readonly during?: readonly string[];
  readonly services?: readonly string[];
  /** Set if the process only calls the code under test. Its recovery paths are not explored. */
  readonly caller?: boolean;
}

/**
 * Returns the injection points that the selected processes reached during a run, in command order. Commands with the
 * same process, server, source line, name and operation share an injection point, so a loop does not create duplicates.
 */
export function findPoints(
  events: readonly HistoryEvent[],
  visited: readonly PointFilter[],
  { from, to }: Interval = { from: 0, to: Infinity },
): readonly InjectionPoint[] {
  const points = new Map<string, InjectionPoint>();
  const begun = new Set<string>();
  /** The injection points that are reachable without a NOSCRIPT error. */
  const usual = new Set<string>();
  const commands = commandsOf(events, visited).filter(({ invoke }) => invoke.time >= from && invoke.time <= to);
  const executions = Map.groupBy(commands, ({ point }) => pointKey(point));
  const operations = Map.groupBy(commands, ({ parent }) => parent);
  const results = new Map(events.flatMap((event) => (event.type === 'ok' ? [[event.op, event.value]] : [])));
  for (const [i, { point: after, invoke, parent, afterNoScript }] of commands.entries()) {
    const operation = `${after.process} ${after.during}`;
    for (const point of begun.has(operation) ? [after] : [{ ...after, side: 'before' as const }, after]) {
      const name = pointKey(point);
      if (!afterNoScript || isCallByHash(point.operation)) usual.add(name);
      if (points.has(name)) continue;
      const earlier = commands
        .slice(0, i)
        .filter((one) => one.parent === parent && one.point.service === point.service);
      const errors = possibleErrors(
        invoke,
        earlier.map((one) => one.invoke),
      );
      const variants = variantsOf(executions.get(name) ?? [], results);
      const checkThenAct = executions.get(name)?.some((one) => isActedOn(one, operations.get(one.parent) ?? []));
      points.set(name, {
        ...point,
        ...(errors.length > 0 && { errors }),
        ...(variants.length > 0 && { variants }),
        ...(checkThenAct && { checkThenAct }),
      });
    }
    begun.add(operation);
  }
  return [...points].map(([name, point]) => (usual.has(name) ? point : { ...point, scriptUnknown: true }));
}

/** Returns whether a command is a read, and its operation's next write on that server changes what it read. */
function isActedOn(read: SentCommand, operation: readonly SentCommand[]): boolean {
  if (read.point.effect !== 'reads') return false;
  const write = operation.find(
    ({ point, invoke }) => invoke.op > read.invoke.op && point.service === read.point.service && !point.effect,
  );
  if (!write) return false;
  if (!isStatement(read.invoke.operation)) return read.invoke.key !== undefined && read.invoke.key === write.invoke.key;
  const { reads } = analyzeCommand(read.invoke);
  return analyzeCommand(write.invoke).writes.some(({ table }) => reads.includes(table));
}

const maxVariants = 2;

/** Compares a command's executions. Words that contain a digit are ignored, because they are usually IDs or amounts. */
function variantsOf(executions: readonly SentCommand[], results: ReadonlyMap<number, unknown>): number[] {
  const kinds = executions.map(({ invoke, previous }) =>
    JSON.stringify([previous, invoke.value, results.get(invoke.op)]).replace(/[\w-]+/g, (word) =>
      /\d/.test(word) ? '' : word,
    ),
  );
  return kinds.flatMap((kind, i) => (i > 0 && kinds.indexOf(kind) === i ? i + 1 : [])).slice(0, maxVariants);
}

interface SentCommand {
  readonly invoke: Invoke;
  readonly parent: number;
  /** The name of the request's previous command. Commands in a background loop have none. */
  readonly previous: string | undefined;
  /** The injection point after the command. */
  readonly point: InjectionPoint;
  /** Whether the operation had already received a NOSCRIPT error. */
  readonly afterNoScript: boolean;
}

/** Returns every command that the selected processes sent, in order. */
export function commandsOf(events: readonly HistoryEvent[], visited: readonly PointFilter[]): SentCommand[] {
  const operations = new Map(events.flatMap((event) => (event.type === 'invoke' ? [[event.op, event]] : [])));
  const uncommitted = uncommittedOf(operations.values());
  const [over, refused] = [new Set<number>(), new Set<number | undefined>()];
  const concurrent = concurrentOf(events);
  const latest = new Map<number, string>();
  const commands: SentCommand[] = [];
  for (const event of events) {
    if (isUnknownScript(event)) refused.add(event.parent);
    if (event.type !== 'invoke' && 'op' in event) over.add(event.op);
    if (event.type !== 'invoke' || event.service === undefined || event.parent === undefined) continue;
    const { parent } = event;
    const during = operations.get(parent)?.operation;
    const after = during === undefined ? undefined : pointAfter(event, during);
    if (!after || !visited.some((one) => includes(one, after))) continue;
    const effect = effectOf(event.operation, String([event.value].flat()[0]));
    const point: InjectionPoint = {
      ...after,
      ...(over.has(parent) && { background: true }),
      ...(uncommitted.has(event.op) && { uncommitted: true }),
      ...(concurrent.has(event.op) && { concurrent: true }),
      ...(effect !== 'writes' && { effect }),
    };
    commands.push({ invoke: event, parent, point, previous: latest.get(parent), afterNoScript: refused.has(parent) });
    if (point.during !== 'run' && !point.background) latest.set(parent, point.command);
  }
  const located = new Set(commands.flatMap(({ point }) => (point.line ? commandKey(point) : [])));
  return commands.map((one) =>
    !one.point.line && located.has(commandKey(one.point)) ? { ...one, point: { ...one.point, unlocated: true } } : one,
  );
}

/** Returns the IDs of the commands that were in flight when their operation sent another command or ended. */
function concurrentOf(events: readonly HistoryEvent[]): ReadonlySet<number> {
  const [inFlight, found] = [new Map<number, number>(), new Set<number>()];
  for (const event of events) {
    if (event.type === 'watch' || !('op' in event)) continue;
    inFlight.delete(event.op);
    const advanced = event.type === 'invoke' ? event.parent : event.op;
    for (const [op, parent] of inFlight) if (parent === advanced) found.add(op);
    if (event.type === 'invoke' && event.parent !== undefined) inFlight.set(event.op, event.parent);
  }
  return found;
}

/** Returns the IDs of the statements that leave their operation's transaction open. */
function uncommittedOf(commands: Iterable<Invoke>): ReadonlySet<number> {
  const [open, found] = [new Set<string>(), new Set<number>()];
  for (const { op, operation, value, parent, service } of commands) {
    if (!isStatement(operation) || !Array.isArray(value)) continue;
    const where = `${parent} ${service}`;
    if (leavesTransactionOpen(String(value[0]), open.delete(where), operation)) {
      open.add(where);
      found.add(op);
    }
  }
  return found;
}

/**
 * Returns whether the event is a disruptive fault. Time skips and waits at a crash point are recorded as faults, but
 * are not disruptive.
 */
export function isDisruptive(event: HistoryEvent): boolean {
  return event.type === 'fault' && event.fault !== 'stop' && event.fault !== 'time-skip';
}

function includes({ process, during, services }: PointFilter, point: InjectionPoint): boolean {
  return (
    process === point.process && (during?.includes(point.during) ?? true) && (services?.includes(point.service) ?? true)
  );
}

/** Returns whether the injection point is immediately before or after this command. */
export function isCommandOf(point: InjectionPoint, command: Unrecorded<Invoke>): boolean {
  const keyOf = point.line || point.unlocated ? pointKey : commandKey;
  return keyOf({ ...pointAfter(command, point.during), side: point.side }) === keyOf(point);
}

/**
 * Names a command. A program may report no source line, so the names of its statements always include the table, which
 * distinguishes statements that have the same verb.
 */
function nameOf({ operation, value, line }: Unrecorded<Invoke>): string {
  if ((line && isModule(line.file)) || !isStatement(operation) || !Array.isArray(value))
    return commandPhrase({ operation, value });
  return statementPhrase(analyzeCommand({ operation, value }));
}

function pointAfter(command: Unrecorded<Invoke>, during: string): InjectionPoint {
  const { process, operation, service = '', line } = command;
  const phrase = isCall(operation) ? operation.slice(callPrefix.length) : nameOf(command);
  return { process, during, side: 'after', operation, service, command: phrase, ...(line ? { line } : {}) };
}

/** Returns the command boundary at which a process must wait for this injection point. */
export function boundaryOf(point: InjectionPoint): Omit<Boundary, 'nth'> {
  const { side, during, operation, service, command } = point;
  const line = point.unlocated ? null : point.line;
  // If one line sends several statements, the statement text distinguishes them.
  const hasVerb = command !== commandName(operation) && !isCall(operation);
  return {
    side,
    during,
    operation,
    service,
    ...(line !== undefined && { line }),
    ...(hasVerb ? { words: command } : {}),
  };
}

/** Returns a key that uniquely identifies an injection point. */
export function pointKey(point: InjectionPoint): string {
  return [commandKey(point), point.line?.file, point.line?.line].join(' ');
}

/** Returns a key that is equal for injection points that differ only in their source lines. */
export function commandKey({ process, during, side, operation, command, service }: InjectionPoint): string {
  return [process, during, side, operation, command, service].join(' ');
}
