/** Reads a run's reports from its history, each with the expected result that `dba` computed right afterward. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { IntervalIndex, memoized } from '../../common/run-model/interval-index.ts';
import { childrenOf, type Operation, type Operations, operationsOf } from '../../common/run-model/operations.ts';
import type { Line } from './naive.ts';
import type { Owner } from './tables.ts';

export interface Report {
  readonly operation: Operation;
  /** The SQL statements and service calls that the report made. */
  readonly commands: readonly Operation[];
  readonly truth: readonly Line[];
  /** The services that were called but did not respond successfully in time. */
  readonly silent: readonly string[];
}

/** The service that provides each report column. */
export const columnOwners: Readonly<Record<keyof Line, Owner>> = {
  order: 'orders',
  quantity: 'orders',
  customer: 'users',
  city: 'users',
  title: 'goods',
  price: 'price',
  inStock: 'stock',
  arriving: 'purchasing',
};

export function isCall({ invoke }: Operation): boolean {
  return invoke.operation.startsWith('call ');
}

/**
 * Returns the reports for which an expected result was recorded. The result belongs to the latest report, unless its
 * request names another. Reports that failed after a crash or a database fault are omitted, because no code can avoid that.
 */
export function reportsOf(events: readonly HistoryEvent[]): Report[] {
  const operations = operationsOf(events);
  const freezesOf = memoized((process: string) => longFreezes(events, process));
  const faults = events.filter((event) => event.type === 'fault');
  const firstFaultsOf = memoized((process: string) => ({
    crash: faults.find(({ fault, target }) => fault === 'kill' && target === process),
    databaseFault: faults.find(({ target }) => target === `${process}>postgres`),
  }));
  let latest: Operation | undefined;
  return childrenOf(operations, undefined).flatMap((asked) => {
    const { invoke, completion } = asked;
    if (invoke.operation === 'report') latest = asked;
    if (invoke.process !== 'dba' || invoke.operation !== 'truth' || completion?.type !== 'ok') return [];
    const named = operations.get((invoke.value as { report?: number } | null)?.report ?? -1);
    const operation = named ?? latest;
    if (!operation) return [];
    const { process } = operation.invoke;
    const { crash, databaseFault } = firstFaultsOf(process);
    const mayFail = [crash, databaseFault].some((fault) => fault && fault.time < invoke.time);
    if (mayFail && operation.completion?.type !== 'ok') return [];
    const commands = childrenOf(operations, operation.invoke.op);
    const usable = named ? commandsDuring(operations, named) : commands;
    const frozen = freezesOf(process).findLast({ to: operation.completion?.time });
    const silent = silentOf(usable, frozen ?? -1);
    // Until the second split, prices come from the database.
    if (databaseFault && usable.some((one) => !isCall(one) && !isAnswered(one))) silent.push('price');
    return [{ operation, commands, truth: completion.value as Line[], silent }];
  });
}

/** Returns the commands of a report and of the reports that overlap it, because concurrent reports may share results. */
function commandsDuring(operations: Operations, report: Operation): Operation[] {
  const endOf = ({ completion }: Operation): number => completion?.time ?? Number.POSITIVE_INFINITY;
  return childrenOf(operations, undefined)
    .filter(
      (one) =>
        one.invoke.operation === 'report' &&
        one.invoke.process === report.invoke.process &&
        one.invoke.time <= endOf(report) &&
        endOf(one) >= report.invoke.time,
    )
    .flatMap(({ invoke }) => childrenOf(operations, invoke.op));
}

function isAnswered({ invoke, completion }: Operation): boolean {
  return completion?.type === 'ok' && completion.time - invoke.time <= timeout;
}

/**
 * The shortest call timeout that a solution may use, in nanoseconds. A response that takes longer is treated as
 * missing, because the solution may already have returned the report.
 */
const timeout = 1e9;

/** Returns the start times, in nanoseconds, of a process's freezes that lasted longer than {@link timeout}. */
function longFreezes(events: readonly HistoryEvent[], process: string): IntervalIndex<number> {
  const freezes = events.flatMap((event) =>
    event.type === 'fault' && event.fault === 'freeze' && event.target === process ? [event] : [],
  );
  const ends = new Map(freezes.map(({ id, time }) => [id, time]));
  const long = freezes.filter(({ phase, id, time }) => phase === 'begin' && (ends.get(id) ?? time) - time > timeout);
  return new IntervalIndex(
    long.map(({ time }) => time),
    (time) => time,
  );
}

/**
 * Returns the services whose calls failed or timed out.
 * @param frozen Start time of the caller's last long freeze. A call made before that time is treated as timed out even
 * if its response arrived, because the call's timeout elapsed while the caller was frozen.
 */
function silentOf(commands: readonly Operation[], frozen: number): string[] {
  const unanswered = commands.filter(
    (command) => isCall(command) && (!isAnswered(command) || command.invoke.time <= frozen),
  );
  return [...new Set(unanswered.flatMap(({ invoke }) => invoke.service ?? []))];
}

/** Returns a table's owner at `time` (in nanoseconds), as reported by Postgres. */
export function ownerOf(events: readonly HistoryEvent[], table: string, time: number): string | undefined {
  const state = events.findLast(
    (event): event is ServerState => event.type === 'state' && event.key === `owner/${table}` && event.time <= time,
  );
  return state?.value ?? undefined;
}

/** Returns the table name if the statement failed with "permission denied for table". */
export function deniedTable({ invoke, completion }: Operation): string | undefined {
  if (invoke.operation !== 'postgres.query' || completion?.type !== 'fail') return undefined;
  return /^permission denied for table (\S+)/.exec(completion.error ?? '')?.[1];
}
