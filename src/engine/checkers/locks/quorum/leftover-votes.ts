/**
 * Checks that a client deletes its lock key from every server after releasing the lock or failing to acquire it. Each
 * server's copy of the key is called a vote.
 */

import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import type { Interval } from '../../../../common/run-model/fault-intervals.ts';
import { activeFaults, operationsByProcess, statesByService } from '../../../../common/run-model/history-indexes.ts';
import type { IntervalIndex } from '../../../../common/run-model/interval-index.ts';
import type { Operation } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { formatList } from '../../../../common/text/formatting.ts';
import { text } from '../../../../common/text/text.ts';
import { blameOperation } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';

/**
 * Grace period after an operation completes, in ns. During this period, the observer may still report a deleted key.
 */
const slack = 250e6;

/** A key that stayed on a server after its client had given up the lock. */
interface Leftover {
  readonly server: string;
  readonly until: number;
}

/**
 * Checks that a client's `key` is gone from all `servers` after the client releases the lock or fails to acquire it.
 * Returns undefined if no key was left behind.
 * A server is skipped if it might not have received the cleanup command. That is possible when a fault affected the
 * server or the client's connection. It is also possible when the client's last command to that server did not succeed.
 */
export function checkLeftoverVotes(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
): CheckResult | undefined {
  const run = runModelOf(events);
  const dead = new Set(run.exits.map(({ of }) => of));
  const ended = [...run.operations.values()].filter(
    (one) => one.key === key && isGivenUp(one) && !dead.has(one.process),
  );
  const acquiresOf = operationsByProcess(run.operations, 'acquire');
  const statesAt = statesByService(events, key);
  const faultAt = activeFaults(events);
  for (const { process, op, name, to: endedAt = 0 } of ended) {
    const next = acquiresOf(process).find({ from: endedAt });
    const span = { from: endedAt, to: next?.from ?? Number.POSITIVE_INFINITY };
    const left = servers.flatMap((server): Leftover[] => {
      const until = keptUntil(statesAt(server), process, span);
      const kept = until !== undefined && until - span.from > slack;
      const fault = faultAt(server, span.from) ?? faultAt(`${process}>${server}`, span.from);
      const excused = fault !== undefined || isUnconfirmed(run, op, server);
      return kept && !excused ? [{ server, until }] : [];
    });
    if (left.length === 0) continue;
    const until = Math.max(...left.map((leftover) => leftover.until));
    const where = formatList(left.map(({ server }) => server));
    const length = formatDuration(until - span.from);
    const released = name === 'release';
    const sentence = released
      ? text(
          `${process} released ${key}, but its key remained on ${where.en} for another ${length}.`,
          `${process} 已经释放 ${key}，但它的票在 ${where['zh-cn']} 上又留了 ${length}。`,
        )
      : text(
          `${process} failed to acquire ${key}, but its key remained on ${where.en} for ${length}, blocking other clients.`,
          `${process} 没有拿到 ${key}，它的票却在 ${where['zh-cn']} 上留了 ${length}，挡住了所有人。`,
        );
    const cause = released
      ? text(
          'A master that did not respond may still have granted the lock, so send the release to every master.',
          '没有应答的节点也可能投了票：释放时同样要通知它。',
        )
      : text(
          'A client that gives up must release the lock on every master that granted it.',
          '没抢到锁，也要把拿到的票撤回来。',
        );
    return violated(released ? 'votes-left-by-release' : 'votes-left-by-refusal', sentence, {
      cause,
      ...blameOperation(run, op),
      interval: { from: span.from, to: until },
    });
  }
  return undefined;
}

/**
 * Returns true for an unsuccessful `acquire` call or a `release` call that completed with `ok`. A `release` call is
 * included even if the lock had already been lost.
 */
function isGivenUp({ invoke, completion }: Operation): boolean {
  if (invoke.operation === 'release') return completion?.type === 'ok';
  return invoke.operation === 'acquire' && (completion?.type === 'fail' || completion?.type === 'info');
}

/**
 * Returns the latest time within the interval when the process owned the key on a server. Returns undefined if the
 * server's reports do not show that the process kept the key in that interval.
 */
function keptUntil(states: IntervalIndex<ServerState>, process: string, { from, to }: Interval): number | undefined {
  let isOwned = states.findLast({ to: from }, ({ time }) => time < from)?.owner === process;
  let until: number | undefined;
  for (const { owner, time } of states.filter({ from, to }, ({ time }) => time < to)) {
    if (isOwned) until = time;
    // A key that appears just after the operation ended comes from a request that was already in flight.
    isOwned = owner === process && (isOwned || time < from + slack);
  }
  return until;
}

/** Returns whether an operation's last command to a server received no successful response. */
function isUnconfirmed(run: RunModel, op: number, server: string): boolean {
  const last = run.childrenOf(op).findLast(({ service }) => service === server);
  return last !== undefined && last.completion?.type !== 'ok';
}
