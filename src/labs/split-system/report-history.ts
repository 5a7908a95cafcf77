/** The reports of a run, each with what it should have said: a join by somebody who may read everything, right after it. */

import { IntervalIndex, memoized } from '../../checkers/core/interval-index.ts';
import { childrenOf, type Operation, operationsOf } from '../../checkers/core/operations.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import type { Line } from './naive.ts';
import type { Owner } from './tables.ts';

export interface Report {
  readonly operation: Operation;
  /** What it has sent: statements to its own database, calls to others. */
  readonly commands: readonly Operation[];
  readonly truth: readonly Line[];
  /** Whom it has asked, and had no answer from in time. */
  readonly silent: readonly string[];
}

/** Who knows what is in a column. */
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

/** Reports that somebody has compared with the tables. */
export function reportsOf(events: readonly HistoryEvent[]): Report[] {
  const operations = operationsOf(events);
  const freezesOf = memoized((process: string) => longFreezes(events, process));
  let operation: Operation | undefined;
  return childrenOf(operations, undefined).flatMap((asked) => {
    const { invoke, completion } = asked;
    if (invoke.operation === 'report') operation = asked;
    if (invoke.process !== 'dba' || invoke.operation !== 'truth' || completion?.type !== 'ok') return [];
    if (!operation) return [];
    const commands = childrenOf(operations, operation.invoke.op);
    const frozen = freezesOf(operation.invoke.process).findLast({ to: operation.completion?.time });
    const silent = silentOf(commands, frozen ?? -1);
    return [{ operation, commands, truth: completion.value as Line[], silent }];
  });
}

/** Whoever waits no longer than that for an answer is not wrong, ns; an answer may also come when the report is over. */
const timeout = 1e9;

/** The start times of a process's freezes that lasted longer than {@link timeout}, ns. */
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

/** @param frozen who was asked before that is heard too late, even if the answer was there: the limit is over, too */
function silentOf(commands: readonly Operation[], frozen: number): string[] {
  const unanswered = commands.filter(
    (command) =>
      isCall(command) &&
      (command.completion?.type !== 'ok' ||
        command.completion.time - command.invoke.time > timeout ||
        command.invoke.time <= frozen),
  );
  return [...new Set(unanswered.flatMap(({ invoke }) => invoke.service ?? []))];
}

/** Whose a table was at `time` (ns), by the server's word. */
export function ownerOf(events: readonly HistoryEvent[], table: string, time: number): string | undefined {
  const said = events.findLast(
    (event): event is ServerState => event.type === 'state' && event.key === `owner/${table}` && event.time <= time,
  );
  return said?.value ?? undefined;
}

/** The table that Postgres has kept a statement from, where that is why it has failed. */
export function deniedTable({ invoke, completion }: Operation): string | undefined {
  if (invoke.operation !== 'postgres.query' || completion?.type !== 'fail') return undefined;
  return /^permission denied for table (\S+)/.exec(completion.error ?? '')?.[1];
}
