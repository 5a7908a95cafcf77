/** Reads each order's prepare, decision, commit and rollback commands from a Postgres or XA history. */

import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { type Text, text } from '../../../../common/protocol/text.ts';
import { childrenOf, type Operation, parentOf, succeeded } from '../../../../common/run-model/operations.ts';
import { lastStates } from '../../../../common/run-model/row-changes.ts';
import { type Wait, waitsOf } from '../../../../engine/checkers/transactions/row-lock-waits.ts';
import type { CheckedRun } from '../../../summarize-run.ts';
import { sqlOf } from '../../summaries/history-queries.ts';
import { orderTransactions } from '../order-checker.ts';
import { type Order, type OrderRun, readOrderRun } from '../summary/order-run.ts';

/** A command that prepares, commits or rolls back a named branch. */
export interface BranchCommand extends Operation {
  readonly action: 'prepare' | 'commit' | 'rollback';
  /** The SQL command, such as 'XA ROLLBACK'. */
  readonly verb: string;
  /** The branch's ID as the server reports it, or '' if the history does not show it. */
  readonly gid: string;
  /** The recovery that sent the command, if any. */
  readonly recovery: Operation | undefined;
}

export interface Progress {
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
  readonly blocked: { readonly wait: Wait; readonly event: HistoryEvent | undefined } | undefined;
}

export interface TwoPhaseRun extends OrderRun {
  readonly databases: readonly string[];
  /** The local transactions that involve no coordinator. */
  readonly bystanders: readonly Operation[];
  /** Whether the history shows the branch ID of every command. If not, a command cannot be proved to be missing. */
  readonly isTraceable: boolean;
  progressOf(order: Order): Progress;
}

const branchStatement =
  /\b(prepare\s+transaction|(?:commit|rollback)\s+prepared|xa\s+(?:prepare|commit|rollback))\s*('[^']*'(?:\s*,\s*'[^']*')?)?/i;

function branchCommand({ operations }: OrderRun, command: Operation): BranchCommand[] {
  const [, words, id = ''] = branchStatement.exec(sqlOf(command)) ?? [];
  if (!words) return [];
  const verb = words.toUpperCase().replace(/\s+/, ' ');
  const action = verb.includes('COMMIT') ? 'commit' : verb.includes('ROLLBACK') ? 'rollback' : 'prepare';
  const parent = parentOf(operations, command);
  const gid = id.slice(1, -1).replace(/'\s*,\s*'/, ',');
  return [{ ...command, action, verb, gid, recovery: parent?.invoke.operation === 'recover' ? parent : undefined }];
}

export function readTwoPhaseRun(checked: CheckedRun, databases: readonly string[]): TwoPhaseRun {
  const run = readOrderRun(checked, orderTransactions(databases));
  const commands = [...run.operations.values()].flatMap((command) => branchCommand(run, command));
  const byRequest = Map.groupBy(commands, ({ invoke }) => invoke.parent);
  const byGid = Map.groupBy(commands, ({ gid }) => gid);
  const remaining = Map.groupBy(lastStates(run.events), ({ key }) => key);
  const bystanders = childrenOf(run.operations, undefined).filter(({ invoke }) =>
    ['sell', 'charge'].includes(invoke.operation),
  );
  const waits = waitsOf(run.events).filter(({ process }) =>
    bystanders.some(({ invoke }) => invoke.process === process),
  );

  function progressOf({ id, request }: Order): Progress {
    const prepares = (byRequest.get(request.invoke.op) ?? []).filter(({ action }) => action === 'prepare');
    const gids = [...new Set(prepares.map(({ gid }) => gid))];
    // The log is keyed by the order ID, or by a generated ID that the branch IDs extend with a database name.
    const logKeys = [id, ...gids, ...gids.map((gid) => gid.replace(/\W\w+$/, ''))];
    const [state] = logKeys.flatMap((key) => run.states.get(`decisions/${key}`)?.[0] ?? []);
    const wait = waits.findLast(({ behind }) => gids.some((gid) => behind.includes(gid)));
    return {
      prepares,
      endings: gids
        .flatMap((gid) => byGid.get(gid) ?? [])
        .filter(({ action }) => action !== 'prepare')
        .sort((a, b) => a.invoke.time - b.invoke.time),
      inDoubt: gids.flatMap((gid) => remaining.get(`prepared/${gid}`) ?? []),
      decision: state && { outcome: JSON.parse(state.value ?? '{}').outcome, state },
      veto: childrenOf(run.operations, request.invoke.op).find(({ completion }) =>
        /account[_.]balance|stock_quantity/.test(completion?.error ?? ''),
      ),
      blocked: wait && { wait, event: run.states.get(`waiting/${wait.process}`)?.find(({ value }) => value) },
    };
  }
  return { ...run, databases, bystanders, isTraceable: !byGid.has(''), progressOf };
}

export const invokesOf = (commands: readonly Operation[]): HistoryEvent[] => commands.map(({ invoke }) => invoke);

/** Returns whether MariaDB refused to end a branch, which it does while another connection owns the branch. */
export const isUnknownXid = ({ completion }: Operation): boolean =>
  /XAER_NOTA|Unknown XID/.test(completion?.error ?? '');

export const isKill = (command: Operation): boolean => /^\s*kill\b/i.test(sqlOf(command));

/** Describes how far an order had come when its coordinator crashed. */
export function describeCrash(run: TwoPhaseRun, order: Order): Text {
  const { prepares, endings } = run.progressOf(order);
  const commits = endings.filter(({ action, recovery }) => action === 'commit' && !recovery);
  const [sent, verb] = commits.length > 0 ? [commits, text('committed', '提交')] : [prepares, text('prepared', '准备')];
  const total = run.databases.length;
  // A database may have committed without preparing, or run a command whose response was lost.
  if (!sent.every(succeeded) || (commits.length > 0 && prepares.length < total))
    return text(`The coordinator crashed during ${order.id}.`, `协调者在处理 ${order.id} 时宕机。`);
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
