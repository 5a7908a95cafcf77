/**
 * Checks that a client recognizes its own lock after a lost response, instead of waiting for its own lease to expire.
 *
 * The checker looks for the following sequence in the server states. First, a command sets the key, but the client
 * never receives the response. Next, the key expires while the client is waiting. Finally, the same `acquire` call
 * obtains the key again.
 */

import type { Completion, HistoryEvent, Invoke, ServerState } from '../../../../common/protocol/history.ts';
import { indexByGroup } from '../../../../common/run-model/interval-index.ts';
import { argumentsOf } from '../../../../common/run-model/json-rows.ts';
import type { Operation, Operations, RunOperation } from '../../../../common/run-model/model-types.ts';
import {
  endOf,
  isUnanswered,
  isWrite,
  operationsOf,
  succeeded,
  wasRefused,
} from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { indexByProcess } from '../../../../common/run-model/run-queries.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { commandName } from '../../../../common/verdicts/display-names.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, type Proof, passed, violated } from '../../core/check-result.ts';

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

/** Finds every `acquire` call that obtained `key` without receiving the server's response. */
export function findUnknownGrants(events: readonly HistoryEvent[], key: string): UnknownGrant[] {
  const run = runModelOf(events);
  const acquires = run.named('acquire', key);
  const unanswered = acquires.filter((one) => run.childrenOf(one).some(isUnanswered));
  if (unanswered.length === 0) return [];
  // Events can have equal times, so they are compared by position.
  const positions = new Map<HistoryEvent | undefined, number>(events.map((event, i) => [event, i]));
  const at = (event: HistoryEvent | undefined): number => positions.get(event) ?? Number.POSITIVE_INFINITY;
  const changes = ownerChanges(run.statesOf(key));
  const grantsTo = indexByGroup(changes, ({ owner }) => owner, at);
  const changesOn = indexByGroup(changes, ({ service }) => service, at);
  const acquiresOf = indexByProcess(acquires, ({ invoke }) => at(invoke));
  return unanswered.flatMap((acquire) => {
    const { process, invoke, completion } = acquire;
    const previous = acquiresOf(process).findLast({ to: at(invoke) - 1 });
    const during = { from: at(invoke), to: at(completion) };
    const grant = grantsTo(process).find(during, (state) => !isLeftover(run, acquire, previous, state));
    if (!grant) return [];
    // Server states are observed over a separate connection, so they may arrive after the call has completed.
    const later = { from: at(grant) + 1, to: at(acquiresOf(process).find({ from: at(invoke) + 1 })?.invoke) };
    const gone = changesOn(grant.service).find({ from: later.from });
    const again = grantsTo(process).find(later, ({ service }) => service === grant.service);
    // When a ZooKeeper session ends, the client starts over in a new session and cannot discover a lock granted to the
    // old session.
    if (again && again.session !== grant.session) return [];
    const commands = run.childrenOf(acquire);
    const before = commands.filter(({ from }) => from <= grant.time);
    const command = before.find(isUnanswered);
    // If a different write command succeeded, the grant may have come from that command rather than from the unanswered
    // command.
    if (!command || before.some(hasWritten)) return [];
    const wonLater = again !== undefined || commands.some(wasGranted);
    const isLost = gone && (succeeded(acquire) ? wonLater : gone.time <= endOf(acquire));
    const lost = isLost ? { at: gone.time, cause: gone.cause } : undefined;
    return { process, op: acquire.op, grantedAt: grant.time, unanswered: command.invoke, completion, lost };
  });
}

/** Returns the states in which a key has a new owner on its server. */
function ownerChanges(states: readonly ServerState[]): ServerState[] {
  const owners = new Map<string, string | null>();
  return states.filter(({ service, owner }) => {
    const before = owners.get(service) ?? null;
    owners.set(service, owner);
    return owner !== before;
  });
}

/**
 * Returns whether polling found a key left over from the previous `acquire` call. A key is left over when the release
 * command never reaches the server.
 */
function isLeftover(run: RunModel, acquire: Operation, previous: Operation | undefined, state: ServerState): boolean {
  return state.cause === 'seen' && hasSent(run.childrenOf(previous), state) && !hasSent(run.childrenOf(acquire), state);
}

/**
 * Returns whether this `acquire` call sent the stored value. The value matches if it equals the call's token. In
 * ZooKeeper, the value matches if it equals the requested path plus a sequence number.
 */
function hasSent(commands: readonly RunOperation[], { value, time }: ServerState): boolean {
  const sent = commands.flatMap((one) => (one.from <= time ? argumentsOf(one).map(String) : []));
  return (
    value !== null &&
    sent.some((one) => one === value || (one.startsWith('/') && value === `${one}${value.slice(-10)}`))
  );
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
  if (right !== undefined) return passed('lost-reply-survived', describeRecovery(right, key), [right.op]);
  const sentence = text(
    `No response was lost after a client had been granted ${key}.`,
    `没有出现“服务器已授予 ${key}、响应却丢失”的情况。`,
  );
  return inconclusive('no-reply-lost', sentence);
}

/** A client that has repeated its request this often is not checking whether the lock is its own. */
const futileRetries = 3;

/**
 * Like {@link checkSelfWait}, but counts retries instead of waiting for the lease to expire, so a client may be delayed
 * for any time. Returns undefined if every call that missed a grant went on to succeed.
 */
export function checkRetriesForOwnLock(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const run = runModelOf(events);
  const grants = findUnknownGrants(events, key);
  // The first argument is the key or the script. The token can change between attempts.
  const requestOf = ({ operation, value }: Invoke): string => `${operation} ${[value].flat()[0]}`;
  for (const grant of grants) {
    const { process, op, unanswered, grantedAt, completion, lost } = grant;
    if (completion?.type === 'ok' || lost) continue;
    let retries = 0;
    const last = run.childrenOf(op).find((one) => {
      if (isUnanswered(one)) retries = 0;
      else if (one.from > grantedAt && requestOf(one.invoke) === requestOf(unanswered)) retries++;
      return retries === futileRetries;
    });
    if (!last) continue;
    const command = commandName(unanswered.operation);
    const sentence = text(
      `The response to ${process}'s ${command} was lost, so ${process} kept retrying for a lock it already held.`,
      `${process} 那条 ${command} 的响应丢了，于是它不断重试，等的却是自己手里的锁。`,
    );
    return violated('waited-for-itself', sentence, blameUnrecognized(run.operations, grant, endOf(last)));
  }
  const unaware = grants.find(({ completion }) => completion?.type !== 'ok');
  if (!unaware) return undefined;
  if (wasRefusedItsOwn(unaware)) return selfWaitViolation(run.operations, key, unaware);
  const sentence = text(
    `${unaware.process} was granted ${key}, but its acquire() did not succeed after the response was lost.`,
    `服务器已把 ${key} 授予 ${unaware.process}，但响应丢失之后，它的 acquire() 没有成功返回。`,
  );
  return inconclusive('never-held', sentence, [unaware.op]);
}

/** Returns whether the client waited for, or gave up on, a lock that it already held. */
export function isSelfWait(grant: UnknownGrant): boolean {
  return waitedForItself(grant) || wasRefusedItsOwn(grant);
}

/** Returns the verdict for a grant that satisfies {@link isSelfWait}. */
export function selfWaitViolation(operations: Operations, key: string, wrong: UnknownGrant): CheckResult {
  const name = waitedForItself(wrong) ? 'waited-for-itself' : 'refused-its-own';
  const sentence = waitedForItself(wrong) ? waited(wrong) : refused(wrong, key);
  return violated(name, sentence, blameUnrecognized(operations, wrong, waitEnd(wrong)));
}

function blameUnrecognized(operations: Operations, grant: UnknownGrant, to: number): Proof {
  const { process, op, unanswered, grantedAt: from } = grant;
  const command = commandName(unanswered.operation);
  const cause = text(
    `The ${command} took effect on the server, but ${process} did not recognize the lock as its own. A retry must check whether the lock already contains the client's token.`,
    `${command} 已在服务器上生效，但 ${process} 没有认出这是自己的锁。重试时应先检查锁里是不是自己的令牌。`,
  );
  return { cause, operations: [op, unanswered.op], ...blame(operations, unanswered.op), interval: { from, to } };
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

function waitEnd({ completion, lost, grantedAt }: UnknownGrant): number {
  return completion?.time ?? lost?.at ?? grantedAt;
}

function waited(grant: UnknownGrant): Text {
  const { process, unanswered, grantedAt, lost } = grant;
  // Measure the wait only until the lease expires. Any further waiting may have another cause, such as a response that
  // never arrives.
  const until = Math.min(waitEnd(grant), lost?.at ?? Number.POSITIVE_INFINITY);
  const [time, command] = [formatElapsed('…', grantedAt, until), commandName(unanswered.operation)];
  return text(
    `The response to ${process}'s ${command} was lost, so ${process} waited ${time.en} for a lock it already held.`,
    `${process} 一直在等自己手里的锁，${time['zh-cn']}：它那条 ${command} 的响应丢了。`,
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
  const time = formatElapsed('… later', grant.grantedAt, waitEnd(grant));
  const command = commandName(unanswered.operation);
  if (lost !== undefined) {
    return text(
      `The response to ${process}'s ${command} was lost, but ${time.en} ${process} acquired ${key} without waiting for the lease to expire.`,
      `${process} 的 ${command} 的响应丢了；${process} ${time['zh-cn']}仍拿到了 ${key}，没有等待租约到期。`,
    );
  }
  return text(
    `The response to ${process}'s ${command} was lost, but ${time.en} ${process} detected that it already held ${key}.`,
    `${process} 的 ${command} 的响应丢了；${process} ${time['zh-cn']}发现 ${key} 已经是自己的。`,
  );
}
