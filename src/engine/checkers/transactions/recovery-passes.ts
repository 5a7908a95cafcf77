/** Checks that one call of `recover` resolves every prepared transaction, whatever its coordinator is doing. */

import { sourceOf } from '../../../common/faults/faults.ts';
import type { HistoryEvent, Invoke, ServerState } from '../../../common/protocol/history.ts';
import { IntervalIndex, indexByTime, indexIntervals, memoized } from '../../../common/run-model/interval-index.ts';
import type { RunOperation } from '../../../common/run-model/model-types.ts';
import { mentionsTransaction } from '../../../common/run-model/operations.ts';
import { rowId } from '../../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { indexOperations, isResolution } from '../../../common/run-model/run-queries.ts';
import { formatElapsed } from '../../../common/text/run-times.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { commandPhrase, formatStore } from '../../../common/verdicts/display-names.ts';
import { blameCommands } from '../core/blame.ts';
import { type CheckResult, violated } from '../core/check-result.ts';

/** How long a pass may take, in milliseconds. */
export const recoveryLimit = 10_000;
/** A pass that sends a command in this last part of its time is polling instead of waiting for a row lock. In ns. */
const pollingWindow = 5e9;
const prefix = 'prepared/';
const never = Number.POSITIVE_INFINITY;

/**
 * Finds a pass that ended or ran out of time with a transaction still prepared. Only a pass that had the databases to
 * itself is checked, because an error or a race may interrupt any other. The workload must record the server state
 * before and after each pass.
 */
export function findIncompleteRecovery(events: readonly HistoryEvent[]): CheckResult | undefined {
  const run = runModelOf(events);
  const [isDisturbed, reports, end] = [disturbancesOf(run), reportsOf(run), run.end];
  for (const pass of run.requests.filter(({ name }) => name === 'recover')) {
    const { process, op, time: from } = pass.invoke;
    const deadline = from + recoveryLimit * 1e6;
    const to = Math.min(pass.completion?.time ?? deadline, deadline);
    if (isDisturbed(pass.invoke, to)) continue;
    const own = run.childrenOf(op).filter(({ from }) => from <= to);
    const isOverdue = to === deadline;
    if (isOverdue && !own.some(({ from }) => from > to - pollingWindow)) continue;
    const attemptsAt = (state: ServerState): RunOperation[] => own.filter((one) => resolves(one, state));
    // A pass that is still running has no report of its own, so the latest one counts.
    const remains = (state: ServerState): boolean =>
      isOverdue ? end > to && reports.isPreparedAt(state, to) : reports.isPreparedAfter(state, to);
    const left = reports
      .preparedAt(from)
      .find((state) => attemptsAt(state).every(({ completion }) => completion?.type === 'fail') && remains(state));
    if (!left) continue;
    const [id, rejected] = [left.key.slice(prefix.length), attemptsAt(left).at(-1)];
    const limit = formatElapsed('for …', from, to);
    const ending = isOverdue
      ? text(`had been running ${limit.en}`, `一直在运行，${limit['zh-cn']}`)
      : pass.completion?.type === 'ok'
        ? text('returned', '已经返回')
        : text('threw an error although no fault affected it', '没有遇到故障却抛出了异常');
    const sentence = text(
      `${process}'s recover() ${ending.en}, but ${id} was still prepared in ${formatStore(left.service)} and held its locks.`,
      `${process} 的 recover() ${ending['zh-cn']}，${id} 在 ${left.service} 里却仍处于已准备状态，还占着锁。`,
    );
    return violated(isOverdue ? 'recovery-waits' : 'left-by-recovery', sentence, {
      cause: rejected ? explainRejection(rejected) : notAttempted,
      ...blameCommands(run, rejected ?? own.at(-1)),
      operations: [op],
      ids: [id],
      keys: [left.key],
      interval: { from, to },
    });
  }
  return undefined;
}

/** Returns a test for whether a fault may have reached a pass, or another operation had a command in flight during it. */
function disturbancesOf(run: RunModel): (pass: Invoke, to: number) => boolean {
  const skips = indexIntervals(run.faultsOf('time-skip'));
  // A broken connection can fail a command long after the fault.
  const firstAffected = memoized((process: string) =>
    run.received.find((event) => {
      if (event.type === 'info') return event.service !== undefined && event.process === process;
      if (event.type !== 'fault' || event.fault === 'time-skip') return false;
      return sourceOf(event.target) === process || !['stop', 'freeze', 'kill', 'reject'].includes(event.fault);
    }),
  );
  const commands = indexOperations(run.commands);
  return ({ process, op, time: from }, to) =>
    (firstAffected(process)?.time ?? never) <= to ||
    skips.find({ from, to }, (skip) => skip.from >= from || skip.to <= to) !== undefined ||
    commands.find({ from, to }, ({ parent }) => parent !== op) !== undefined;
}

function resolves(command: RunOperation, { service, key }: ServerState): boolean {
  return command.service === service && isResolution(command) && mentionsTransaction(command, key.slice(prefix.length));
}

/** What the servers have reported about their prepared transactions. */
interface Reports {
  preparedAt(time: number): ServerState[];
  /** Returns whether the transaction's last report before `time` shows it as prepared. */
  isPreparedAt(state: ServerState, time: number): boolean;
  /** Returns whether its first report after `time` does. */
  isPreparedAfter(state: ServerState, time: number): boolean;
}

function reportsOf(run: RunModel): Reports {
  const all = run.states.filter(({ key }) => key.startsWith(prefix));
  const byRow = indexByTime(all, rowId);
  const next = (state: ServerState, time: number): ServerState | undefined =>
    byRow(rowId(state)).find({ from: time }, (one) => one.time > time);
  const prepared = new IntervalIndex(
    all.filter(({ value }) => value !== null),
    ({ time }) => time,
    (state) => next(state, state.time)?.time ?? never,
  );
  return {
    preparedAt: (time) => prepared.filter({ from: time, to: time }),
    isPreparedAt: (state, time) => byRow(rowId(state)).findLast({ to: time })?.value != null,
    isPreparedAfter: (state, time) => next(state, time)?.value != null,
  };
}

const notAttempted = text(
  'Recovery did not try to commit it or roll it back. It must not leave that to a coordinator that may never continue.',
  '恢复没有尝试提交或回滚它。协调者可能再也不会继续，恢复不能把这件事留给它。',
);

/** Returns whether the server refused to end a branch, which it does while another connection owns the branch. */
export const isUnknownXid = ({ error = '' }: RunOperation): boolean => /XAER_NOTA|Unknown XID/.test(error);

/** Explains why a command failed to commit or roll back a prepared transaction. */
export function explainRejection(command: RunOperation): Text {
  const [{ process, error }, phrase] = [command, commandPhrase(command.invoke)];
  return isUnknownXid(command)
    ? text(
        `${process}'s ${phrase} failed with 'Unknown XID' because another connection still owned the branch. Kill that connection, and retry until XA RECOVER no longer lists the branch.`,
        `${process} 的 ${phrase} 得到 Unknown XID，因为分支还被另一个连接占着。请 KILL 那个连接，然后重试，直到 XA RECOVER 不再列出该分支。`,
      )
    : text(`${process}'s ${phrase} failed: ${error}.`, `${process} 的 ${phrase} 失败：${error}。`);
}
