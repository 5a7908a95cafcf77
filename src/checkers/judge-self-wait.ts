import { formatDuration } from '../protocol/duration.ts';
import type { HistoryEvent } from '../protocol/history.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';
import { blame } from './explanation.ts';
import type { Judgement } from './judgement.ts';
import { type Operations, operationsOf } from './operations.ts';
import type { UnknownGrant } from './self-wait.ts';
import { findUnknownGrants } from './self-wait.ts';
import { commandName } from './sentences.ts';

/**
 * Judges what clients make of a lost reply: none may wait for, or be refused, a lock of `key` that is its own already.
 * 'unknown' when no reply to a granted request was lost, or its acquire never came to an end.
 */
export function judgeSelfWait(events: readonly HistoryEvent[], key: string): Judgement {
  const grants = findUnknownGrants(events, key);
  const wrong = grants.find(isSelfWait);
  if (wrong !== undefined) return selfWaitViolation(operationsOf(events), key, wrong);
  const right = grants.find(({ completion }) => completion?.type === 'ok');
  if (right !== undefined) {
    const sentence = foundItself(right, key);
    return { outcome: 'holds', name: 'lost-reply-survived', sentence, operations: [right.op] };
  }
  const sentence = text(
    `No client's reply was lost after it had been granted ${key}.`,
    `没有出现“服务器已授予 ${key}、回复却丢失”的情况。`,
  );
  return { outcome: 'unknown', name: 'no-reply-lost', sentence, operations: [] };
}

/** Whether the client waited for, or gave up on, a lock that it already held. */
export function isSelfWait(grant: UnknownGrant): boolean {
  return waitedForItself(grant) || wasRefusedItsOwn(grant);
}

/** The verdict for a grant that satisfies {@link isSelfWait}. */
export function selfWaitViolation(operations: Operations, key: string, wrong: UnknownGrant): Judgement {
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
