/**
 * Checks lock recovery after the holder crashes. The lock must become available when the lease expires, but not
 * earlier.
 */

import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { successfulAcquires } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { serverName } from '../../../../common/servers/server-kinds.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';
import { analyzeHolds, type Hold } from '../model/hold-intervals.ts';
import { neverExpires } from './missing-lease.ts';

/**
 * Describes the recovery after a lock holder crashes. Durations are in ns, and times are in ns since the start of the
 * run.
 */
export interface Recovery {
  readonly dead: string;
  /** The ID of the `acquire` call that gave the crashed process its lock. */
  readonly op: number;
  readonly killedAt: number;
  /**
   * Lease time remaining at the crash, or undefined if unknown. The value observed on the server takes precedence over
   * the client's value.
   */
  readonly leaseLeft: number | undefined;
  /** The first client that acquired the lock after the crash. */
  readonly next: Successor | undefined;
  /** How long other clients kept trying to acquire the lock after the crash. Undefined if none tried. */
  readonly wantedFor: number | undefined;
  /** Display name of the service that stored the lock and its lease. */
  readonly service: string | undefined;
}

export interface Successor {
  readonly process: string;
  readonly op: number;
  readonly acquiredAt: number;
  /** Time from the crash to the acquisition. */
  readonly waited: number;
  /**
   * Time remaining on the crashed holder's lease when the next client acquired the lock or the holder's key was
   * removed. The value is 0 unless the history proves that the lease had not yet expired.
   */
  readonly tooEarly: number;
}

/**
 * Finds a process that crashed while holding `key`, and describes the recovery that followed. If `dead` is omitted,
 * uses the first holder that crashed.
 */
export function findRecovery(events: readonly HistoryEvent[], key: string, dead?: string): Recovery | undefined {
  const { holds } = analyzeHolds(events, key);
  const lost = holds.find((hold) => hold.end === 'death' && (dead === undefined || hold.process === dead));
  if (lost === undefined) return undefined;
  const run = runModelOf(events);
  const states = run.statesOf(key);
  const killedAt = lost.to;
  const seen = states.findLast((state) => state.time <= killedAt);
  const clientLease = run.operations.get(lost.op)?.completion?.lease;
  const clientLeaseEnd = clientLease && clientLease.from + clientLease.length;
  const successor = successfulAcquires(run.operations, key).find(
    ({ invoke, completion }) => invoke.process !== lost.process && completion.time >= killedAt,
  )?.completion;
  const isKept = seen?.owner === lost.process;
  // The key may have no TTL on the server. In that case, trust the lease reported by the client only if another client
  // later acquired the lock.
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
      // The client starts timing its lease before the server does, so the lease always ends on the client first. Any
      // acquisition before that time is definitely too early.
      tooEarly: Math.max(0, (clientLeaseEnd ?? 0) - successor.time, leaseLeftAtRemoval(states, lost)),
    },
    wantedFor: wantedFor(run, key, lost),
    service: seen && seen.left !== null ? serverName(seen.service) : undefined,
  };
}

/** Returns the lease time left when the crashed holder's key was deleted or overwritten, or 0 if neither happened. */
function leaseLeftAtRemoval(states: readonly ServerState[], lost: Hold): number {
  const held = states.findLastIndex((state) => state.time <= lost.to);
  const last = states[held];
  if (last?.owner !== lost.process || last.left === null) return 0;
  const gone = states.slice(held + 1).find((state) => state.owner !== lost.process);
  if (gone === undefined || gone.cause === 'expired' || gone.cause === 'seen') return 0;
  return last.time + last.left - gone.time;
}

function wantedFor(run: RunModel, key: string, lost: Hold): number | undefined {
  const others = run.named('acquire', key).filter(({ process }) => process !== lost.process);
  const until = others.reduce((latest, { to = run.end }) => Math.max(latest, to), -1);
  return until >= lost.to ? until - lost.to : undefined;
}

/** Options for checking that a crashed holder's lock becomes available when its lease expires. */
export interface RecoveryOptions {
  /** The process that crashes while holding the lock. Defaults to the first holder to crash. */
  readonly dead?: string;
  /**
   * Allowed delay between lease expiration and the next acquisition, in ms. Use the longest retry interval of any
   * waiting client.
   */
  readonly slack: number;
}

/**
 * Checks recovery after a holder of `key` crashes. Another client must acquire the lock within `options.slack` ms after
 * the lease expires, and never before it expires. The result is inconclusive if no holder crashed, the lease duration
 * is unknown, or the run ended too soon.
 */
export function checkCrashRecovery(
  events: readonly HistoryEvent[],
  key: string,
  options: RecoveryOptions,
): CheckResult {
  const recovery = findRecovery(events, key, options.dead);
  if (recovery === undefined) {
    const sentence = text(`No client crashed while holding ${key}.`, `没有进程在持有 ${key} 时宕机。`);
    return inconclusive('nobody-died', sentence);
  }
  const { op, killedAt, leaseLeft, next, wantedFor } = recovery;
  const slack = options.slack * 1e6;
  if (next === undefined) {
    if (wantedFor === undefined || wantedFor < (leaseLeft ?? 0) + slack) {
      return inconclusive('ended-too-soon', endedTooSoon(key, recovery), [op]);
    }
    const interval = { from: killedAt, to: killedAt + wantedFor };
    const sentence = neverAgain(key, recovery, wantedFor);
    if (leaseLeft !== undefined) return violated('never-recovered', sentence, { operations: [op], interval });
    return violated('lock-without-lease', sentence, { cause: neverExpires(recovery.dead), operations: [op], interval });
  }
  const operations = [op, next.op];
  const interval = { from: killedAt, to: next.acquiredAt };
  if (next.tooEarly > 0) {
    const sentence = early(key, recovery, next);
    return violated('taken-before-lease-end', sentence, { operations, interval });
  }
  if (leaseLeft === undefined) {
    return inconclusive('lease-unknown', noLeaseKnown(key, recovery, next), operations);
  }
  if (next.waited > leaseLeft + slack) {
    const sentence = late(key, recovery, next, leaseLeft);
    return violated('recovered-late', sentence, { operations, interval });
  }
  return passed('recovered', inTime(key, recovery, next), operations);
}

function endedTooSoon(key: string, { dead }: Recovery): Text {
  return text(
    `${dead} crashed while holding ${key}, but the run ended too soon to show whether another client could acquire it.`,
    `${dead} 持有 ${key} 时宕机，但运行结束得太早，看不出别人能不能拿到锁。`,
  );
}

function neverAgain(key: string, { dead, leaseLeft }: Recovery, wanted: number): Text {
  const waited = formatDuration(wanted);
  if (leaseLeft === undefined) {
    return text(
      `${dead} crashed while holding ${key} without a lease, and no client acquired the lock in the next ${waited}.`,
      `${dead} 持有 ${key} 时宕机，锁又没有租约：之后 ${waited} 里谁也拿不到锁。`,
    );
  }
  const left = formatDuration(leaseLeft);
  return text(
    `${dead} crashed while holding ${key} with ${left} left on its lease, but no client acquired the lock in the next ${waited}.`,
    `${dead} 持有 ${key} 时宕机，租约只剩 ${left}，但之后 ${waited} 里没有人拿到锁。`,
  );
}

function early(key: string, { dead }: Recovery, { process, tooEarly }: Successor): Text {
  const left = formatDuration(tooEarly);
  return text(
    `${dead} crashed while holding ${key}, and ${process} acquired it ${left} before ${dead}'s lease expired.`,
    `${dead} 持有 ${key} 时宕机，而 ${process} 在 ${dead} 的租约到期前 ${left} 就拿到了锁。`,
  );
}

function noLeaseKnown(key: string, { dead }: Recovery, { process, waited }: Successor): Text {
  return text(
    `${dead} crashed while holding ${key}. ${process} waited ${formatDuration(waited)}, but ${dead}'s lease duration is unknown.`,
    `${dead} 持有 ${key} 时宕机；${process} 等了 ${formatDuration(waited)}，但看不出 ${dead} 的租约有多长。`,
  );
}

function late(key: string, { dead }: Recovery, { process, waited }: Successor, leaseLeft: number): Text {
  const over = formatDuration(waited - leaseLeft);
  return text(
    `${dead} crashed while holding ${key}. ${process} waited ${formatDuration(waited)}, including ${over} after ${dead}'s lease had expired.`,
    `${dead} 持有 ${key} 时宕机；${process} 等了 ${formatDuration(waited)}，其中 ${over} 是在 ${dead} 的租约到期之后。`,
  );
}

function inTime(key: string, { dead, service }: Recovery, next: Successor): Text {
  const waited = formatDuration(next.waited);
  const expired = service ? `${dead}'s lease had expired on ${service}` : `${dead}'s lease had expired`;
  const expiredZh = service ? `${service} 上 ${dead} 的租约到期` : `${dead} 的租约到期`;
  return text(
    `${dead} crashed while holding ${key}. ${next.process} acquired it ${waited} later, once ${expired}.`,
    `${dead} 持有 ${key} 时宕机；${next.process} 等了 ${waited}，直到 ${expiredZh}才拿到锁。`,
  );
}
