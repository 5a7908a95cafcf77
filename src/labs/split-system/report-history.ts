/** Reads a run's reports from its history, each with the expected result that `dba` computed right afterward. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { indexIntervals, memoized } from '../../common/run-model/interval-index.ts';
import type { FaultInterval, Operation, RunOperation } from '../../common/run-model/model-types.ts';
import { endOf, isCall, statesOf, succeeded } from '../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import type { Line } from './naive.ts';
import type { Owner } from './tables.ts';

export interface Report {
  readonly operation: RunOperation;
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

/**
 * Returns the reports for which an expected result was recorded. The result belongs to the latest report, unless its
 * request names another. Reports that failed after a crash or a database fault are omitted, because no code can avoid that.
 */
export function reportsOf(events: readonly HistoryEvent[]): Report[] {
  const model = runModelOf(events);
  const faultsOf = memoized((process: string) => ({
    crash: model.faults.find(({ kind, target }) => kind === 'kill' && target === process),
    databaseFault: model.faults.find(({ target }) => target === `${process}>postgres`),
    freezes: indexIntervals(model.faults.filter((one) => one.target === process && isLongFreeze(one))),
  }));
  let latest: RunOperation | undefined;
  return model.requests.flatMap((asked) => {
    if (asked.name === 'report') latest = asked;
    if (asked.process !== 'dba' || asked.name !== 'truth' || !succeeded(asked)) return [];
    const named = model.operations.get(Object(asked.args).report);
    const operation = named ?? latest;
    if (!operation) return [];
    const { crash, databaseFault, freezes } = faultsOf(operation.process);
    const mayFail = [crash, databaseFault].some((fault) => fault && fault.from < asked.from);
    if (mayFail && operation.completion?.type !== 'ok') return [];
    const commands = model.childrenOf(operation);
    const usable = named ? commandsDuring(model, named) : commands;
    const silent = silentOf(usable, freezes.findLast({ to: operation.to })?.from ?? -1);
    // Until the second split, prices come from the database.
    if (databaseFault && usable.some((one) => !isCall(one) && !isAnswered(one))) silent.push('price');
    return [{ operation, commands, truth: asked.reply as Line[], silent }];
  });
}

/** Returns the commands of a report and of the reports that overlap it, because concurrent reports may share results. */
function commandsDuring(model: RunModel, report: RunOperation): Operation[] {
  return model
    .named('report')
    .filter((one) => one.process === report.process && one.from <= endOf(report) && endOf(one) >= report.from)
    .flatMap((one) => model.childrenOf(one));
}

function isAnswered({ invoke, completion }: Operation): boolean {
  return completion?.type === 'ok' && completion.time - invoke.time <= timeout;
}

/**
 * The shortest call timeout that a solution may use, in nanoseconds. A response that takes longer is treated as
 * missing, because the solution may already have returned the report. It is less than the task's 1 s, because the
 * solution's timer starts before the call is sent.
 */
const timeout = 0.9e9;

/** Returns whether a fault is a freeze that ended after more than {@link timeout}. */
const isLongFreeze = ({ kind, from, end }: FaultInterval): boolean =>
  kind === 'freeze' && (end?.time ?? from) - from > timeout;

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
  return statesOf(events, `owner/${table}`).findLast((state) => state.time <= time)?.value ?? undefined;
}

/** Returns the table name if the statement failed with "permission denied for table". */
export function deniedTable({ invoke, completion }: Operation): string | undefined {
  if (invoke.operation !== 'postgres.query' || completion?.type !== 'fail') return undefined;
  return /^permission denied for table (\S+)/.exec(completion.error ?? '')?.[1];
}
