/**
 * Checks that a client recognizes its own lock after a lost response, instead of waiting for its own lease to expire.
 *
 * The checker looks for the following sequence in the server states. First, a command sets the key, but the client
 * never receives the response. Next, the key expires while the client is waiting. Finally, the same `acquire` call
 * obtains the key again.
 */

import { formatDuration } from '../../../../common/protocol/duration.ts';
import type { Completion, HistoryEvent, Invoke, ServerState } from '../../../../common/protocol/history.ts';
import { type Text, text } from '../../../../common/protocol/text.ts';
import { memoized } from '../../../../common/run-model/interval-index.ts';
import {
  isUnanswered,
  isWrite,
  type Operation,
  type Operations,
  operationsOf,
  wasRefused,
} from '../../../../common/run-model/operations.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { commandName } from '../../core/message-formatting.ts';

/**
 * An `acquire` call that obtained the lock on the server but never received the server's response. Times are in ns
 * since the start of the run.
 */
export interface UnknownGrant {
  readonly process: string;
  readonly op: number;
  readonly grantedAt: number;
  /** The command whose response was lost. */
  readonly unanswered: Invoke;
  /** The completion event, or undefined if the `acquire` call never completed. */
  readonly completion: Completion | undefined;
  /** When and why the lock was lost. Set only if the lock was lost before the `acquire` call completed. */
  readonly lost: Loss | undefined;
}

interface Loss {
  readonly at: number;
  readonly cause: string;
}

interface Acquire extends Operation {
  completion: Completion | undefined;
  readonly commands: Map<number, { readonly invoke: Invoke; completion: Completion | undefined }>;
  /** The first server state showing that this call obtained the key. */
  grant: ServerState | undefined;
  /** When and why the client first lost the key after obtaining it. */
  gone: Loss | undefined;
  /** The first server state showing that this call regained the key after losing it. */
  again: ServerState | undefined;
  /** The client's previous `acquire` call. */
  previous: Acquire | undefined;
}

/**
 * Finds every `acquire` call that obtained `key` without receiving the server's response. Scans the history only once.
 */
export function findUnknownGrants(events: readonly HistoryEvent[], key: string): UnknownGrant[] {
  /** Tracks all pending `acquire` calls, each process's latest call, and any calls with a lost response. */
  const acquires = new Map<number, Acquire>();
  const latest = new Map<string, Acquire>();
  const owners = new Map<string, string | null>();
  /**
   * The `acquire` calls that currently own the key. When ownership changes, only these calls and the new owner's
   * pending or latest calls need to be updated.
   */
  const holding = new Set<Acquire>();
  const waitingOf = memoized((_process: string | null) => new Set<Acquire>());
  const changeOwner = (state: ServerState): void => {
    const waiting = waitingOf(state.owner);
    const newest = state.owner === null ? undefined : latest.get(state.owner);
    for (const acquire of new Set([...holding, ...waiting, ...(newest ? [newest] : [])])) {
      applyOwnerChange(acquire, state, acquire === newest);
      if (acquire.grant || acquire.completion) waiting.delete(acquire);
      if (acquire.grant && !acquire.gone) holding.add(acquire);
      else holding.delete(acquire);
    }
  };

  for (const event of events) {
    switch (event.type) {
      case 'invoke': {
        const parent = event.parent === undefined ? undefined : acquires.get(event.parent);
        parent?.commands.set(event.op, { invoke: event, completion: undefined });
        if (event.operation !== 'acquire' || event.key !== key) break;
        const before = latest.get(event.process);
        if (before !== undefined && !hasLostReply(before)) acquires.delete(before.invoke.op);
        if (before !== undefined) before.previous = undefined;
        const acquire: Acquire = {
          invoke: event,
          completion: undefined,
          commands: new Map(),
          grant: undefined,
          gone: undefined,
          again: undefined,
          previous: before,
        };
        acquires.set(event.op, acquire);
        latest.set(event.process, acquire);
        waitingOf(event.process).add(acquire);
        break;
      }
      case 'ok':
      case 'fail':
      case 'info': {
        const parent = event.parent === undefined ? undefined : acquires.get(event.parent);
        const ended = parent?.commands.get(event.op) ?? acquires.get(event.op);
        if (ended !== undefined) ended.completion = event;
        break;
      }
      case 'state':
        if (event.key !== key) break;
        if (event.owner !== (owners.get(event.service) ?? null)) changeOwner(event);
        owners.set(event.service, event.owner);
        break;
    }
  }
  return [...acquires.values()].flatMap(unknownGrant);
}

/**
 * Updates an `acquire` call's record when the lock changes owner. Server states are observed over a separate connection
 * and may lag behind the client's events. A state event may even arrive after the call has completed.
 */
function applyOwnerChange(acquire: Acquire, state: ServerState, isLatest: boolean): void {
  const { grant, invoke, completion } = acquire;
  const isOwn = state.owner === invoke.process;
  if (grant === undefined) {
    if (isOwn && completion === undefined && !isLeftover(acquire, state)) acquire.grant = state;
  } else if (grant.service === state.service) {
    if (!isOwn) acquire.gone ??= { at: state.time, cause: state.cause };
    else if (isLatest) acquire.again ??= state;
  }
}

/**
 * Returns whether polling found a key left over from the previous `acquire` call. A key is left over when the release
 * command never reaches the server.
 */
function isLeftover(acquire: Acquire, state: ServerState): boolean {
  const { previous } = acquire;
  return state.cause === 'seen' && previous !== undefined && hasSent(previous, state) && !hasSent(acquire, state);
}

/**
 * Returns whether this `acquire` call sent the stored value. The value matches if it equals the call's token. In
 * ZooKeeper, the value matches if it equals the requested path plus a sequence number.
 */
function hasSent({ commands }: Acquire, { value }: ServerState): boolean {
  const sent = [...commands.values()].flatMap(({ invoke }) =>
    Array.isArray(invoke.value) ? invoke.value.map(String) : [],
  );
  return (
    value !== null &&
    sent.some((one) => one === value || (one.startsWith('/') && value === `${one}${value.slice(-10)}`))
  );
}

function unknownGrant(acquire: Acquire): UnknownGrant[] {
  const { invoke, completion, grant, gone, again } = acquire;
  // When a ZooKeeper session ends, the client starts over in a new session and cannot discover a lock granted to the
  // old session.
  if (grant === undefined || (again !== undefined && again.session !== grant.session)) return [];
  const commands = [...acquire.commands.values()];
  const before = commands.filter((command) => command.invoke.time <= grant.time);
  const unanswered = before.find(isUnanswered);
  // If a different write command succeeded, the grant may have come from that command rather than from the unanswered
  // command.
  if (unanswered === undefined || before.some(hasWritten)) return [];
  const wonLater = again !== undefined || commands.some(wasGranted);
  const lostInTime =
    completion?.type === 'ok' ? wonLater : gone !== undefined && gone.at <= (completion?.time ?? gone.at);
  return [
    {
      process: invoke.process,
      op: invoke.op,
      grantedAt: grant.time,
      unanswered: unanswered.invoke,
      completion,
      lost: lostInTime ? gone : undefined,
    },
  ];
}

function hasLostReply({ commands }: Acquire): boolean {
  return [...commands.values()].some(isUnanswered);
}

function hasWritten(command: Operation): boolean {
  return !isUnanswered(command) && !wasRefused(command) && isWrite(command.invoke.operation);
}

/** Returns whether a command's response proves that the key was free before the command ran. */
function wasGranted(command: Operation): boolean {
  const { operation, value } = command.invoke;
  const onlyNew = operation.endsWith('.setnx') || (Array.isArray(value) && value.some((arg) => /^nx$/i.test(`${arg}`)));
  return hasWritten(command) && onlyNew;
}

/**
 * Checks how a client behaves when the server grants `key` but the response is lost. The client already holds the lock,
 * so it must not keep waiting or give up. The result is inconclusive if no such response was lost or the affected
 * `acquire` call never completed.
 */
export function checkSelfWait(events: readonly HistoryEvent[], key: string): CheckResult {
  const grants = findUnknownGrants(events, key);
  const wrong = grants.find(isSelfWait);
  if (wrong !== undefined) return selfWaitViolation(operationsOf(events), key, wrong);
  const right = grants.find(({ completion }) => completion?.type === 'ok');
  if (right !== undefined) {
    const sentence = describeRecovery(right, key);
    return passed('lost-reply-survived', sentence, [right.op]);
  }
  const sentence = text(
    `No response was lost after a client had been granted ${key}.`,
    `没有出现“服务器已授予 ${key}、响应却丢失”的情况。`,
  );
  return inconclusive('no-reply-lost', sentence);
}

/** Returns whether the client waited for, or gave up on, a lock that it already held. */
export function isSelfWait(grant: UnknownGrant): boolean {
  return waitedForItself(grant) || wasRefusedItsOwn(grant);
}

/** Returns the verdict for a grant that satisfies {@link isSelfWait}. */
export function selfWaitViolation(operations: Operations, key: string, wrong: UnknownGrant): CheckResult {
  const { op, unanswered, grantedAt } = wrong;
  return {
    outcome: 'violated',
    name: waitedForItself(wrong) ? 'waited-for-itself' : 'refused-its-own',
    sentence: waitedForItself(wrong) ? waited(wrong) : refused(wrong, key),
    operations: [op, unanswered.op],
    ...blame(operations, unanswered.op),
    interval: { from: grantedAt, to: endOf(wrong) },
  };
}

/**
 * Returns whether an `acquire` call waited for the client's own lock to expire. Returns false if the client deleted its
 * key and retried.
 */
function waitedForItself({ lost, completion }: UnknownGrant): boolean {
  return lost !== undefined && lost.cause !== 'del' && completion?.type !== 'info';
}

function wasRefusedItsOwn({ lost, completion }: UnknownGrant): boolean {
  return lost === undefined && completion?.type === 'fail';
}

function endOf({ completion, lost, grantedAt }: UnknownGrant): number {
  return completion?.time ?? lost?.at ?? grantedAt;
}

function waited(grant: UnknownGrant): Text {
  const { process, unanswered, grantedAt, lost } = grant;
  // Measure the wait only until the lease expires. Any further waiting may have another cause, such as a response that
  // never arrives.
  const until = Math.min(endOf(grant), lost?.at ?? Number.POSITIVE_INFINITY);
  const [time, command] = [formatDuration(until - grantedAt), commandName(unanswered.operation)];
  return text(
    `The response to ${process}'s ${command} was lost, so ${process} waited ${time} for a lock it already held.`,
    `${process} 白等了 ${time}，等的是自己手里的锁：它那条 ${command} 的响应丢了。`,
  );
}

function refused({ process, unanswered }: UnknownGrant, key: string): Text {
  const command = commandName(unanswered.operation);
  return text(
    `The response to ${process}'s ${command} was lost, so ${process} gave up on ${key} even though it already held the lock.`,
    `${process} 以为 ${key} 被别人占用而放弃，其实锁就是它自己的：它那条 ${command} 的响应丢了。`,
  );
}

function describeRecovery(grant: UnknownGrant, key: string): Text {
  const { process, unanswered, lost } = grant;
  const [time, command] = [formatDuration(endOf(grant) - grant.grantedAt), commandName(unanswered.operation)];
  if (lost !== undefined) {
    return text(
      `The response to ${process}'s ${command} was lost, but ${time} later ${process} acquired ${key} without waiting for the lease to expire.`,
      `${process} 的 ${command} 的响应丢了；${time} 后 ${process} 仍拿到了 ${key}，没有干等租约到期。`,
    );
  }
  return text(
    `The response to ${process}'s ${command} was lost, but ${time} later ${process} detected that it already held ${key}.`,
    `${process} 的 ${command} 的响应丢了；${time} 后 ${process} 发现 ${key} 已经是自己的。`,
  );
}
