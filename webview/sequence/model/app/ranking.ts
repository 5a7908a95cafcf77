/** Ranks a service's commands by how much they help to explain the verdict. */

import { isZnodeCommand } from '../../../../src/common/run-model/command-classification.ts';
import { argumentsOf, fieldOf } from '../../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../../src/common/run-model/model-types.ts';
import { isCall } from '../../../../src/common/run-model/operations.ts';
import { httpCallOf, spansServices } from '../../../model/http-calls.ts';
import type { DraftRow } from '../draft-row.ts';
import { valuesOf } from '../phrases.ts';
import type { RunIndex } from '../run-index.ts';
import { essential } from '../sequence-types.ts';
import { faultAt } from './command-faults.ts';
import type { AppCommand } from './commands.ts';
import { handlerLabel } from './messages.ts';

export interface CommandRow extends AppCommand {
  readonly operation: RunOperation;
  readonly row: DraftRow;
  /** Identifies the request, or the process if the command is background work. */
  readonly task: string;
  readonly isBackground: boolean;
}

const priorities = {
  error: 95,
  suspectWrite: 90,
  end: 88,
  suspectRead: 85,
  lock: 80,
  contended: 60,
  write: 50,
  begin: 30,
  read: 20,
  setup: 0,
} as const;
/** In a run with more commands than this, reads of data that no command changes are collapsed. */
const shortRun = 24;
/** If a task repeats a command more often than this, only the first and last executions are shown. */
const shortLoop = 4;

/** Sets the `weight` of each command's row. */
export function rankCommands(run: RunIndex, commands: readonly CommandRow[]): void {
  const subjectsOf = (some: readonly CommandRow[]): Set<string> => new Set(some.flatMap(({ subjects }) => subjects));
  const paused = run.model.faultsOf('stop').map(({ command }) => command);
  const cited = new Set(
    commands.filter(
      ({ operation }) => run.isCited(operation) || faultAt(run.model, operation) || paused.includes(operation.op),
    ),
  );
  const suspects = subjectsOf([...cited]);
  const locks = subjectsOf(commands.filter(({ kind }) => kind === 'lock'));
  const written = subjectsOf(commands.filter(({ isIdle }) => !isIdle));
  const read = subjectsOf(commands.filter(({ kind }) => kind === 'read'));

  const priorityOf = ({ kind, subjects, isBackground, isIdle, row, operation }: CommandRow): number => {
    if (kind === 'call' || kind === 'message') return essential;
    const isEmptyPoll =
      isBackground && isIdle && (row.count > 1 || !subjects.some((one) => written.has(one)) || foundNothing(operation));
    if (kind === 'setup' || isEmptyPoll) return 0;
    if (row.status === 'failed' || row.status === 'unanswered') return priorities.error;
    if (subjects.some((one) => suspects.has(one) && written.has(one)))
      return isIdle ? priorities.suspectRead : priorities.suspectWrite;
    // A caller's writes record what it concluded from its calls, and a consumer's are the effect of its message.
    if (kind === 'write' && (spansServices(run.model) || handlerLabel(run.model, operation)))
      return priorities.suspectWrite;
    if (kind === 'end') return priorities.end;
    if (kind === 'lock' || subjects.some((one) => locks.has(one))) return priorities.lock;
    if (subjects.some((one) => written.has(one) && read.has(one))) return priorities.contended;
    return kind === 'read' && commands.length > shortRun ? 0 : priorities[kind];
  };
  const loops = Map.groupBy(commands.filter(priorityOf), loopOf);
  for (const loop of loops.values()) {
    for (const [i, command] of loop.entries()) {
      const isInner = loop.length > shortLoop && command.kind !== 'end' && i > 0 && i < loop.length - 1;
      const mayBeRetry = command.kind === 'call' && cited.has(loop[i - 1] ?? command);
      command.row.weight = isInner && !mayBeRetry ? 0 : priorityOf(command);
    }
  }
  rankWithinCalls(run, commands, cited);
}

/** Returns whether a command's result is empty. A failed attempt to take a lock did find something: another holder. */
function foundNothing(command: RunOperation): boolean {
  const { name, outcome, reply } = command;
  const isAttempt = name === 'redis.setnx' || argumentsOf(command).some((one) => /^nx$/i.test(String(one)));
  const size = Array.isArray(reply) ? reply.length : fieldOf(reply, 'rowCount') || reply;
  return outcome === 'ok' && !isAttempt && (String(size) === '0' || (size == null && !isZnodeCommand(name)));
}

/** Returns a key that is equal for the iterations of a loop. Calls to one route can name different actions in their bodies. */
function loopOf({ task, row, kind, operation }: CommandRow): string {
  if (kind !== 'call')
    return `${task} ${valuesOf(row.label)
      .join(' ')
      .replace(/'[^']*'|\b\d+/g, '')}`;
  const { service, name, reply } = operation;
  const words = JSON.stringify(httpCallOf(operation)?.body ?? '')
    .split(/[^\w-]+/)
    .filter((word) => !/\d/.test(word));
  return [task, service, name, fieldOf(reply, 'status'), ...words].join(' ');
}

/** A command is shown only with the calls that led to it, and a call is always shown with the writes that it caused. */
function rankWithinCalls({ model }: RunIndex, commands: readonly CommandRow[], cited: ReadonlySet<CommandRow>): void {
  const byOp = new Map(commands.map((one) => [one.operation.op, one]));
  const callOf = ({ operation }: CommandRow): CommandRow | undefined =>
    byOp.get(model.parentOf(operation)?.parent ?? -1);
  const decisive = new Set(cited);
  for (const command of decisive) {
    command.row.weight = essential;
    decisive.add(callOf(command) ?? command);
  }
  for (const command of commands) {
    const { row, kind, operation } = command;
    const call = callOf(command);
    if (!call) continue;
    // The start of a callee's transaction matters only if a call can be inside that transaction.
    const isRoutine =
      kind === 'begin' && row.weight === priorities.begin && !model.childrenOf(operation.parent).some(isCall);
    if (call.row.weight === 0 || isRoutine) row.weight = 0;
    else if (row.weight > 0 && (kind === 'write' || kind === 'end' || operation.outcome !== 'ok'))
      row.weight = essential;
  }
}
