/** Extracts each database's requests and balances from a history. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { sqlOf, wroteRows } from '../../common/run-model/sql-commands.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { waitsOf } from '../../engine/checkers/transactions/row-lock-waits.ts';
import { type Balances, databases, mariaDbMarker } from './setup.ts';

export interface Request extends Pick<RunOperation, 'op' | 'process' | 'name' | 'from'> {
  /** The latest time at which the request can have taken effect. */
  readonly to: number;
  readonly account: number;
  readonly amount: number;
  /** Undefined if the request failed or has not ended. */
  readonly response: { readonly status?: unknown; readonly balances?: unknown; readonly total?: unknown } | undefined;
  readonly commands: readonly RunOperation[];
}

/** What happened on one database. */
export interface Bank {
  readonly product: string;
  readonly requests: readonly Request[];
  readonly balances: Balances;
  readonly model: RunModel;
}

export const sumOf = (balances: Balances): number => Object.values(balances).reduce((sum, one) => sum + one, 0);
export const isReadOnly = ({ name }: Request): boolean => name === 'report' || name === 'audit';
export const overlaps = (a: Request, b: Request): boolean => a !== b && a.from < b.to && b.from < a.to;
export const writeOf = ({ commands }: Request): RunOperation | undefined => commands.findLast(wroteRows);
export const readsOf = ({ commands }: Request): RunOperation[] =>
  commands.filter((one) => one.outcome === 'ok' && sqlOf(one)?.kind === 'query' && sqlOf(one)?.table === 'account');

/** Returns the databases that received requests. */
export function banksOf(events: readonly HistoryEvent[]): Bank[] {
  const model = runModelOf(events);
  return databases.flatMap((id) => {
    const requests = model.requests
      .filter(({ args }) => Object(args).database === id)
      .map((one) => requestOf(model, one));
    const latest = new Map(model.states.filter(({ service }) => service === id).map((state) => [state.key, state]));
    const rows = [...latest.values()].flatMap(
      (state) => rowOf<{ id: number; balance: number }>('account', state) ?? [],
    );
    const balances = Object.fromEntries(rows.map((row) => [row.id, row.balance]));
    const product = serverName(latest.has(mariaDbMarker) ? 'mariadb' : id);
    return requests.length > 0 ? { product, requests, balances, model } : [];
  });
}

function requestOf(model: RunModel, operation: RunOperation): Request {
  const { op, process, name, from, to = Infinity, args, outcome, reply, invoke } = operation;
  const { account = 0, amount = 0 } = Object(args);
  const commands = model.childrenOf(op);
  const response = outcome === 'ok' ? Object(reply) : undefined;
  // A statement without a response can reach the server after its request has failed.
  const isOver =
    response || (!model.exitAfter(invoke) && commands.every((one) => ['ok', 'fail'].includes(one.outcome)));
  return { op, process, name, from, to: isOver ? to : Infinity, account, amount, response, commands };
}

/** Returns the process whose lock a statement waited for, if the server reported a wait while the statement ran. */
export function blockerOf(
  { model }: Bank,
  { process, service, from, to = Infinity }: RunOperation,
): string | undefined {
  const reports = model
    .statesOf(`waiting/${process}`)
    .filter((one) => one.service === service && one.time > from && one.time < to);
  return waitsOf(reports)
    .flatMap(({ behind }) => behind)
    .find(Boolean);
}
