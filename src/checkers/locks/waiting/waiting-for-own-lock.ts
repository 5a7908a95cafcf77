/**
 * A client whose reply was lost may hold the lock without knowing. Does it find its own lock there, or does it wait for
 * itself until the lease runs out? Told from what the server says of the key: granted to a process whose acquire is
 * under way by a command that is never answered, and then, if it waited, gone and granted to the same acquire again.
 */

import { formatDuration } from '../../../protocol/duration.ts';
import type { Completion, HistoryEvent, Invoke, ServerState } from '../../../protocol/history.ts';
import { type Text, text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { memoized } from '../../core/interval-index.ts';
import { commandName } from '../../core/message-formatting.ts';
import {
  isUnanswered,
  isWrite,
  type Operation,
  type Operations,
  operationsOf,
  wasRefused,
} from '../../core/operations.ts';

/** An acquire that a server granted and whose client did not hear of it. Times are ns of the run. */
export interface UnknownGrant {
  readonly process: string;
  readonly op: number;
  readonly grantedAt: number;
  /** The command whose reply was lost. */
  readonly unanswered: Invoke;
  /** How the acquire ended; undefined: it never did. */
  readonly completion: Completion | undefined;
  /** How the grant ended, if that was before the acquire did: when that was heard, and the server's word for it. */
  readonly lost: Loss | undefined;
}

interface Loss {
  readonly at: number;
  readonly cause: string;
}

interface Acquire extends Operation {
  completion: Completion | undefined;
  readonly commands: Map<number, { readonly invoke: Invoke; completion: Completion | undefined }>;
  /** The server's first word that the key is this acquire's. */
  grant: ServerState | undefined;
  /** Its first word after that that it is not. */
  gone: Loss | undefined;
  /** Its word, after that, that the key is this acquire's again. */
  again: ServerState | undefined;
  /** The client's acquire before this one. */
  previous: Acquire | undefined;
}

/** Every acquire of `key` that was granted while under way, by a command that was never answered; in one pass. */
export function findUnknownGrants(events: readonly HistoryEvent[], key: string): UnknownGrant[] {
  /** Acquires under way, the latest of each process, and all that have lost a reply. */
  const acquires = new Map<number, Acquire>();
  const latest = new Map<string, Acquire>();
  const owners = new Map<string, string | null>();
  /** A change of owner can affect only the holders and the new owner's waiting or latest acquires. */
  const holding = new Set<Acquire>();
  const waitingOf = memoized((_process: string | null) => new Set<Acquire>());
  const changeOwner = (state: ServerState): void => {
    const waiting = waitingOf(state.owner);
    const newest = state.owner === null ? undefined : latest.get(state.owner);
    for (const acquire of new Set([...holding, ...waiting, ...(newest ? [newest] : [])])) {
      passOn(acquire, state, acquire === newest);
      if (acquire.grant || acquire.completion) waiting.delete(acquire);
      if (acquire.grant && !acquire.gone) holding.add(acquire);
      else holding.delete(acquire);
    }
  };

  for (const event of events) {
    switch (event.type) {
      case 'invoke': {
        const around = event.parent === undefined ? undefined : acquires.get(event.parent);
        around?.commands.set(event.op, { invoke: event, completion: undefined });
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
        const around = event.parent === undefined ? undefined : acquires.get(event.parent);
        const ended = around?.commands.get(event.op) ?? acquires.get(event.op);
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
 * The key has another owner now: is that a grant for the acquire, or the loss of one? The server's word comes over a
 * connection of its own and may be heard a little after the client's, even after the end of the acquire.
 */
function passOn(acquire: Acquire, state: ServerState, isLatest: boolean): void {
  const { grant, invoke, completion } = acquire;
  const isOwn = state.owner === invoke.process;
  if (grant === undefined) {
    if (isOwn && completion === undefined && !isLeft(acquire, state)) acquire.grant = state;
  } else if (grant.service === state.service) {
    if (!isOwn) acquire.gone ??= { at: state.time, cause: state.cause };
    else if (isLatest) acquire.again ??= state;
  }
}

/** Whether a look has found what is left from the acquire before, whose release did not arrive. */
function isLeft(acquire: Acquire, state: ServerState): boolean {
  const { previous } = acquire;
  return state.cause === 'seen' && previous !== undefined && hasSent(previous, state) && !hasSent(acquire, state);
}

/** Whether the server has what this acquire sent: its token, or a node that has its name and a number of ZooKeeper's. */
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
  // A client whose ZooKeeper session is over cannot know of a grant to it: it is in another, and begins anew.
  if (grant === undefined || (again !== undefined && again.session !== grant.session)) return [];
  const commands = [...acquire.commands.values()];
  const before = commands.filter((command) => command.invoke.time <= grant.time);
  const unanswered = before.find(isUnanswered);
  // Where a command was answered that can have won the lock, it may be the one that did.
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

/** Its reply says that the key was free until then. */
function wasGranted(command: Operation): boolean {
  const { operation, value } = command.invoke;
  const onlyNew = operation.endsWith('.setnx') || (Array.isArray(value) && value.some((arg) => /^nx$/i.test(`${arg}`)));
  return hasWritten(command) && onlyNew;
}

/**
 * Judges what clients make of a lost reply: none may wait for, or be refused, a lock of `key` that is its own already.
 * 'unknown' when no reply to a granted request was lost, or its acquire never came to an end.
 */
export function checkSelfWait(events: readonly HistoryEvent[], key: string): CheckResult {
  const grants = findUnknownGrants(events, key);
  const wrong = grants.find(isSelfWait);
  if (wrong !== undefined) return selfWaitViolation(operationsOf(events), key, wrong);
  const right = grants.find(({ completion }) => completion?.type === 'ok');
  if (right !== undefined) {
    const sentence = foundItself(right, key);
    return passed('lost-reply-survived', sentence, [right.op]);
  }
  const sentence = text(
    `No client's reply was lost after it had been granted ${key}.`,
    `没有出现“服务器已授予 ${key}、回复却丢失”的情况。`,
  );
  return inconclusive('no-reply-lost', sentence);
}

/** Whether the client waited for, or gave up on, a lock that it already held. */
export function isSelfWait(grant: UnknownGrant): boolean {
  return waitedForItself(grant) || wasRefusedItsOwn(grant);
}

/** The verdict for a grant that satisfies {@link isSelfWait}. */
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

/** The grant went by its lease while its client was still asking. A client that deletes its own key and asks anew does not wait. */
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
  // Once its lease is over it may wait for something else, as for an answer that will never come.
  const until = Math.min(endOf(grant), lost?.at ?? Number.POSITIVE_INFINITY);
  const [time, command] = [formatDuration(until - grantedAt), commandName(unanswered.operation)];
  return text(
    `${process} waited ${time} for a lock that it already had: the reply to its ${command} was lost.`,
    `${process} 白等了 ${time}，等的是自己手里的锁：它那条 ${command} 的回复丢了。`,
  );
}

function refused({ process, unanswered }: UnknownGrant, key: string): Text {
  const command = commandName(unanswered.operation);
  return text(
    `${process} gave up on ${key} as taken, though it had it itself: the reply to its ${command} was lost.`,
    `${process} 以为 ${key} 被别人占用而放弃，其实锁就是它自己的：它那条 ${command} 的回复丢了。`,
  );
}

function foundItself(grant: UnknownGrant, key: string): Text {
  const { process, unanswered, lost } = grant;
  const [time, command] = [formatDuration(endOf(grant) - grant.grantedAt), commandName(unanswered.operation)];
  if (lost !== undefined) {
    return text(
      `The reply to ${process}'s ${command} was lost; ${time} later ${process} had ${key} all the same, without waiting for a lease to run out.`,
      `${process} 的 ${command} 的回复丢了；${time} 后 ${process} 仍拿到了 ${key}，没有干等租约到期。`,
    );
  }
  return text(
    `The reply to ${process}'s ${command} was lost; ${time} later ${process} found that it had ${key}.`,
    `${process} 的 ${command} 的回复丢了；${time} 后 ${process} 发现 ${key} 已经是自己的。`,
  );
}
