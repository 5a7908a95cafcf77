/** Extracts each database's requests and balances from a history. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { sqlOf, wroteRows } from '../../common/run-model/sql-commands.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import type { Subject } from '../../engine/checkers/core/model/model.ts';
import { waitsOf } from '../../engine/checkers/transactions/row-lock-waits.ts';
import { type Balances, type DatabaseId, databases, initialBalances, mariaDbMarker } from './setup.ts';

export interface Asked {
  readonly name: string;
  readonly account: number;
  readonly amount: number;
}

export interface Request extends Asked, Pick<RunOperation, 'op' | 'process' | 'from'> {
  readonly operation: RunOperation;
  /** The latest time at which the request can have taken effect. */
  readonly to: number;
  /** Undefined if the request failed or has not ended. */
  readonly response: { readonly status?: unknown; readonly balances?: unknown; readonly total?: unknown } | undefined;
  readonly commands: readonly RunOperation[];
}

/** What happened on one database. */
export interface Bank {
  readonly id: DatabaseId;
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
  return databases.map((id) => bankOf(runModelOf(events), id)).filter(({ requests }) => requests.length > 0);
}

export function bankOf(model: RunModel, id: DatabaseId): Bank {
  const requests = model.requests
    .filter(({ args }) => Object(args).database === id)
    .map((one) => requestOf(model, one));
  const latest = new Map(model.states.filter(({ service }) => service === id).map((state) => [state.key, state]));
  const rows = [...latest.values()].flatMap((state) => rowOf<{ id: number; balance: number }>('account', state) ?? []);
  const balances = Object.fromEntries(rows.map((row) => [row.id, row.balance]));
  return { id, product: serverName(latest.has(mariaDbMarker) ? 'mariadb' : id), requests, balances, model };
}

/** Returns a database's requests, or some of them, in the form that the model judges. */
export function subjectOf(bank: Bank, requests = bank.requests): Subject<{ balances: Balances }, Asked> {
  const calls = requests.map(({ operation, name, account, amount, from, to, response }) => ({
    operation,
    request: { name, account, amount },
    from,
    to,
    response: response && { value: operation.reply },
  }));
  const final = bank.requests.length > 0 ? { balances: bank.balances } : undefined;
  return { id: bank.id, initial: { balances: initialBalances }, calls, final };
}

function requestOf(model: RunModel, operation: RunOperation): Request {
  const { op, process, name, from, to = Infinity, args, outcome, reply, invoke } = operation;
  const { account = 0, amount = 0 } = Object(args);
  const commands = model.childrenOf(op);
  const response = outcome === 'ok' ? Object(reply) : undefined;
  // A statement without a response can reach the server after its request has failed.
  const isOver =
    response || (!model.exitAfter(invoke) && commands.every((one) => ['ok', 'fail'].includes(one.outcome)));
  return { operation, op, process, name, from, to: isOver ? to : Infinity, account, amount, response, commands };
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
