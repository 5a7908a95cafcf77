/** Checks that a crashed holder's lock becomes available when its lease expires, and no sooner. */

import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { serverName } from '../../../protocol/server-kinds.ts';
import { type Text, text } from '../../../protocol/text.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { type Operations, operationsNamed, operationsOf, statesOf, successfulAcquires } from '../../core/operations.ts';
import { analyzeHolds, type Hold } from '../model/hold-intervals.ts';

/** Times are ns of the run, lengths ns. */
export interface Recovery {
  readonly dead: string;
  /** The acquire whose lock it died with. */
  readonly op: number;
  readonly killedAt: number;
  /** What was left of its lease when it died, by the server where one was observed, else by its client; undefined: none is known. */
  readonly leaseLeft: number | undefined;
  /** Who acquired next. */
  readonly next: Successor | undefined;
  /** How long after the death others went on asking for the lock; undefined: nobody asked. */
  readonly wantedFor: number | undefined;
  /** The service that kept the lock and its lease, as people call it. */
  readonly service: string | undefined;
}

export interface Successor {
  readonly process: string;
  readonly op: number;
  readonly acquiredAt: number;
  /** Since the death. */
  readonly waited: number;
  /** By how much it is proven to have come in before the dead holder's lease was over; 0: it is not. */
  readonly tooEarly: number;
}

/** Finds the crash of a holder of `key` (of `dead`, or of the first that died) and what came after it. */
export function findRecovery(events: readonly HistoryEvent[], key: string, dead?: string): Recovery | undefined {
  const { holds } = analyzeHolds(events, key);
  const lost = holds.find((hold) => hold.end === 'death' && (dead === undefined || hold.process === dead));
  if (lost === undefined) return undefined;
  const operations = operationsOf(events);
  const states = statesOf(events, key);
  const killedAt = lost.to;
  const seen = states.findLast((state) => state.time <= killedAt);
  const clientLease = operations.get(lost.op)?.completion?.lease;
  const clientLeaseEnd = clientLease && clientLease.from + clientLease.length;
  const successor = successfulAcquires(operations, key).find(
    ({ invoke, completion }) => invoke.process !== lost.process && completion.time >= killedAt,
  )?.completion;
  const isKept = seen?.owner === lost.process;
  // A lease that only clients know of is proven by whoever comes in after it.
  const leaseEnd = isKept && (seen.left !== null || !successor) ? seen.left && seen.time + seen.left : clientLeaseEnd;
  return {
    dead: lost.process,
    op: lost.op,
    killedAt,
    leaseLeft: typeof leaseEnd === 'number' ? Math.max(0, leaseEnd - killedAt) : undefined,
    next: successor && {
      process: successor.process,
      op: successor.op,
      acquiredAt: successor.time,
      waited: successor.time - killedAt,
      // The server counts the lease from later than the client does: who is in before the client's end was in too early.
      tooEarly: Math.max(0, (clientLeaseEnd ?? 0) - successor.time, leaseLeftAtRemoval(states, lost)),
    },
    wantedFor: wantedFor(operations, key, lost, events.at(-1)?.time ?? killedAt),
    service: seen && seen.left !== null ? serverName(seen.service) : undefined,
  };
}

/** What the server still gave the dead holder's lease when somebody else removed or overwrote its key; 0: nobody did. */
function leaseLeftAtRemoval(states: readonly ServerState[], lost: Hold): number {
  const held = states.findLastIndex((state) => state.time <= lost.to);
  const last = states[held];
  if (last?.owner !== lost.process || last.left === null) return 0;
  const gone = states.slice(held + 1).find((state) => state.owner !== lost.process);
  if (gone === undefined || gone.cause === 'expired' || gone.cause === 'seen') return 0;
  return last.time + last.left - gone.time;
}

function wantedFor(operations: Operations, key: string, lost: Hold, end: number): number | undefined {
  let last: number | undefined;
  for (const { invoke, completion } of operationsNamed(operations, 'acquire', key)) {
    if (invoke.process === lost.process) continue;
    const until = completion?.time ?? end;
    if (until >= lost.to) last = Math.max(last ?? 0, until - lost.to);
  }
  return last;
}

export interface RecoveryOptions {
  /** The process that dies with the lock; without it, the first that does. */
  readonly dead?: string;
  /** How long after the lease's end the next holder may come in, ms: a waiter's longest pause between two tries. */
  readonly slack: number;
}

/**
 * Judges the crash of a holder of `key`: somebody must get the lock within the dead holder's lease and the slack, and
 * nobody before the lease is over. 'unknown' when no holder died, when the lease is not known, or when the run ended
 * before anybody had to get in.
 */
export function checkCrashRecovery(
  events: readonly HistoryEvent[],
  key: string,
  options: RecoveryOptions,
): CheckResult {
  const recovery = findRecovery(events, key, options.dead);
  if (recovery === undefined) {
    return inconclusive('nobody-died', nobodyDied(key));
  }
  const { op, killedAt, leaseLeft, next, wantedFor } = recovery;
  const slack = options.slack * 1e6;
  if (next === undefined) {
    if (wantedFor === undefined || wantedFor < (leaseLeft ?? 0) + slack) {
      return inconclusive('ended-too-soon', endedTooSoon(key, recovery), [op]);
    }
    const interval = { from: killedAt, to: killedAt + wantedFor };
    const sentence = neverAgain(key, recovery, wantedFor);
    const name = leaseLeft === undefined ? 'lock-without-lease' : 'never-recovered';
    return { outcome: 'violated', name, sentence, operations: [op], interval };
  }
  const operations = [op, next.op];
  const interval = { from: killedAt, to: next.acquiredAt };
  if (next.tooEarly > 0) {
    const sentence = early(key, recovery, next);
    return { outcome: 'violated', name: 'taken-before-lease-end', sentence, operations, interval };
  }
  if (leaseLeft === undefined) {
    return inconclusive('lease-unknown', noLeaseKnown(key, recovery, next), operations);
  }
  if (next.waited > leaseLeft + slack) {
    const sentence = late(key, recovery, next, leaseLeft);
    return { outcome: 'violated', name: 'recovered-late', sentence, operations, interval };
  }
  return passed('recovered', inTime(key, recovery, next), operations);
}

function nobodyDied(key: string): Text {
  return text(`Nobody died holding ${key}.`, `没有进程在持有 ${key} 时宕机。`);
}

function endedTooSoon(key: string, { dead }: Recovery): Text {
  return text(
    `${dead} died holding ${key}, and the run ended before anybody else had to get it.`,
    `${dead} 持有 ${key} 时宕机，但运行结束得太早，看不出别人能不能拿到锁。`,
  );
}

function neverAgain(key: string, { dead, leaseLeft }: Recovery, wanted: number): Text {
  const waited = formatDuration(wanted);
  if (leaseLeft === undefined) {
    return text(
      `${dead} died holding ${key} without a lease: nobody got it in the ${waited} after.`,
      `${dead} 持有 ${key} 时宕机，锁又没有租约：之后 ${waited} 里谁也拿不到锁。`,
    );
  }
  const left = formatDuration(leaseLeft);
  return text(
    `${dead} died holding ${key} with ${left} of its lease left, and nobody got it in the ${waited} after.`,
    `${dead} 持有 ${key} 时宕机，租约只剩 ${left}，但之后 ${waited} 里没有人拿到锁。`,
  );
}

function early(key: string, { dead }: Recovery, { process, tooEarly }: Successor): Text {
  const left = formatDuration(tooEarly);
  return text(
    `${dead} died holding ${key}, and ${process} got in ${left} before ${dead}'s lease was over.`,
    `${dead} 持有 ${key} 时宕机，而 ${process} 在 ${dead} 的租约到期前 ${left} 就拿到了锁。`,
  );
}

function noLeaseKnown(key: string, { dead }: Recovery, { process, waited }: Successor): Text {
  return text(
    `${dead} died holding ${key}; ${process} waited ${formatDuration(waited)}, and nothing tells how long ${dead}'s lease was.`,
    `${dead} 持有 ${key} 时宕机；${process} 等了 ${formatDuration(waited)}，但看不出 ${dead} 的租约有多长。`,
  );
}

function late(key: string, { dead }: Recovery, { process, waited }: Successor, leaseLeft: number): Text {
  const over = formatDuration(waited - leaseLeft);
  return text(
    `${dead} died holding ${key}; ${process} waited ${formatDuration(waited)}, ${over} longer than ${dead}'s lease.`,
    `${dead} 持有 ${key} 时宕机；${process} 等了 ${formatDuration(waited)}，其中 ${over} 是在 ${dead} 的租约到期之后。`,
  );
}

function inTime(key: string, { dead, service }: Recovery, next: Successor): Text {
  const waited = formatDuration(next.waited);
  const ranOut = service ? `${dead}'s lease ran out at ${service}` : `${dead}'s lease had run out`;
  const expired = service ? `${service} 上 ${dead} 的租约到期` : `${dead} 的租约到期`;
  return text(
    `${dead} died holding ${key}; ${next.process} waited ${waited}, until ${ranOut}.`,
    `${dead} 持有 ${key} 时宕机；${next.process} 等了 ${waited}，直到 ${expired}才拿到锁。`,
  );
}
