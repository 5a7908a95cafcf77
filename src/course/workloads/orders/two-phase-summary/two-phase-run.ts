/** Reads each order's prepare, decision, commit and rollback commands from a Postgres or XA history. */

import type { ServerState } from '../../../../common/protocol/history.ts';
import type { RunOperation } from '../../../../common/run-model/model-types.ts';
import { type Operation, succeeded } from '../../../../common/run-model/operations.ts';
import { lastStates } from '../../../../common/run-model/row-changes.ts';
import { analyzeCommand, type Statement } from '../../../../common/sql/analyze.ts';
import { endsTransaction, transactionIdOf } from '../../../../common/sql/predicates.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { type Wait, waitsOf } from '../../../../engine/checkers/transactions/row-lock-waits.ts';
import { type CheckedRun, type Evidence, lockWaits, type Rule } from '../../../summarize-run.ts';
import { orderTransactions } from '../order-checker.ts';
import { type Order, type OrderRun, ordersOf } from '../summary/order-run.ts';

/** A command that prepares, commits or rolls back a named branch. */
export interface BranchCommand extends RunOperation {
  readonly action: Statement['step'];
  /** The SQL command, such as 'XA ROLLBACK'. */
  readonly verb: string;
  /** The branch's ID as the server reports it, or '' if the history does not show it. */
  readonly gid: string;
  /** The recovery that sent the command, if any. */
  readonly recovery: Operation | undefined;
}

export interface TwoPhaseOrder extends Order {
  readonly databases: readonly string[];
  /** Every attempt to prepare a branch. */
  readonly prepares: readonly BranchCommand[];
  /** Every attempt to commit or roll back one of those branches. */
  readonly endings: readonly BranchCommand[];
  /** The branches that are still prepared at the end of the run. */
  readonly inDoubt: readonly ServerState[];
  /** The first decision in the log. */
  readonly decision: { readonly outcome: unknown; readonly state: ServerState } | undefined;
  /** The statement that a database refused because it violated the balance or stock constraint. */
  readonly veto: Operation | undefined;
  /** An unrelated request that had to wait for one of the branches. */
  readonly blocked: (Wait & { readonly request: Operation; readonly event: Evidence }) | undefined;
}

export type TwoPhaseRun = OrderRun<TwoPhaseOrder>;
export type TwoPhaseRule = Rule<TwoPhaseRun, TwoPhaseOrder>;

/** Returns the local transactions that involve no coordinator. */
export const bystandersOf = ({ model }: CheckedRun): RunOperation[] =>
  model.requests.filter(({ name }) => name === 'sell' || name === 'charge');

/** Returns no orders unless the history shows every branch ID, because a command could not be proved to be missing. */
export function twoPhaseOrders(run: CheckedRun, databases: readonly string[]): TwoPhaseOrder[] {
  const { events, model } = run;
  const commands = model.commands.flatMap((command): BranchCommand[] => {
    const parent = model.parentOf(command);
    const recovery = parent?.name === 'recover' ? parent : undefined;
    return analyzeCommand(command.invoke)
      .statements.filter((one) => one.isTwoPhase && endsTransaction(one))
      .map(({ step: action, verb }) => ({
        ...command,
        action,
        verb,
        gid: transactionIdOf(command.invoke, verb) ?? '',
        recovery,
      }));
  });
  const byRequest = Map.groupBy(commands, ({ parent }) => parent);
  const byGid = Map.groupBy(commands, ({ gid }) => gid);
  if (byGid.has('')) return [];
  const remaining = Map.groupBy(lastStates(events), ({ key }) => key);
  const bystanders = bystandersOf(run);
  const waits = waitsOf(events).flatMap((wait) => {
    const request = bystanders.find(({ process }) => process === wait.process);
    return request ? { ...wait, request, event: lockWaits(run, wait.process)[0] } : [];
  });
  return ordersOf(run, orderTransactions(databases)).map((order) => {
    const prepares = (byRequest.get(order.request.invoke.op) ?? []).filter(({ action }) => action === 'prepare');
    const gids = [...new Set(prepares.map(({ gid }) => gid))];
    // The log is keyed by the order ID, or by a generated ID that the branch IDs extend with a database name.
    const logKeys = [order.id, ...gids, ...gids.map((gid) => gid.replace(/\W\w+$/, ''))];
    const [state] = logKeys.flatMap((key) => run.model.statesOf(`decisions/${key}`)[0] ?? []);
    return {
      ...order,
      databases,
      prepares,
      endings: gids
        .flatMap((gid) => byGid.get(gid) ?? [])
        .filter(({ action }) => action !== 'prepare')
        .sort((a, b) => a.invoke.time - b.invoke.time),
      inDoubt: gids.flatMap((gid) => remaining.get(`prepared/${gid}`) ?? []),
      decision: state && { outcome: JSON.parse(state.value ?? '{}').outcome, state },
      veto: model
        .childrenOf(order.request)
        .find(({ error = '' }) => /account[_.](balance|chk)|stock_quantity/.test(error)),
      blocked: waits.findLast(({ behind }) => gids.some((gid) => behind.includes(gid))),
    };
  });
}

export const isKill = (command: Operation): boolean => analyzeCommand(command.invoke).words[0] === 'KILL';

/** Describes how far an order had come when its coordinator crashed. */
export function describeCrash({ id, databases, prepares, endings }: TwoPhaseOrder): Text {
  const commits = endings.filter(({ action, recovery }) => action === 'commit' && !recovery);
  const [sent, verb] = commits.length > 0 ? [commits, text('committed', '提交')] : [prepares, text('prepared', '准备')];
  const total = databases.length;
  // A database may have committed without preparing, or run a command whose response was lost.
  if (!sent.every(succeeded) || (commits.length > 0 && prepares.length < total))
    return text(`The coordinator crashed during ${id}.`, `协调者在处理 ${id} 时宕机。`);
  const count = sent.length < total ? `${sent.length} of ${total}` : total === 2 ? 'both' : `all ${total}`;
  const countZh = sent.length < total ? `中有 ${sent.length} 个` : '都';
  return text(
    `The coordinator crashed after ${count} databases had ${verb.en}.`,
    `${total} 个库${countZh}已${verb['zh-cn']}，协调者此时宕机。`,
  );
}

export function describeVeto({ id }: Order, { invoke: { service } }: Operation): Text {
  const reason = service === 'accounts' ? text('insufficient funds', '余额不足') : text('sold out', '库存不足');
  return text(
    `The ${service} database voted no on ${id} (${reason.en}).`,
    `${service} 库因${reason['zh-cn']}对 ${id} 投了反对票。`,
  );
}
