/**
 * Raises `shared-session` when two tasks hold an advisory or named lock through one session. A thread or an asyncio task
 * may be a child that reenters its parent's lock, so it is reported only when an unlock shows that the two are peers.
 */

import { text } from '../../common/text/text.ts';
import { callSiteOf, stackText } from '../../common/verdicts/call-stack.ts';
import type { Finding } from '../tracker.ts';
import type { Command } from '../traffic.ts';
import { sameTask, step } from './failed-unlocks.ts';
import type { AdvisoryCall } from './statements.ts';

const limit = 32;

/** An acquisition that has not been released. */
export interface Acquisition {
  readonly command: Command;
  readonly scope: AdvisoryCall['scope'];
  /** The acquisition by another task that this one overlaps, until it is reported. */
  overlapped?: Command | undefined;
}

/**
 * Adds an acquisition to `own`.
 * @param conflicting the same session's acquisitions that would have blocked another session
 */
export function acquired(
  own: Acquisition[],
  conflicting: readonly Acquisition[],
  { key, scope }: AdvisoryCall,
  command: Command,
): Finding | undefined {
  const isReentry = conflicting.some((one) => sameTask(one.command, command));
  const overlapped = isReentry
    ? undefined
    : conflicting.findLast((one) => sameTask(one.command, command) === false)?.command;
  // Everything that a Node request starts has that request's task.
  const isPeer = command.origin?.task?.startsWith('request:');
  if (own.push({ command, scope, overlapped: isPeer ? undefined : overlapped }) > limit) own.shift();
  return overlapped && isPeer ? findingOf(key, overlapped, command) : undefined;
}

/** @param held the acquisitions of the lock that `unlock` names, on whichever session */
export function unlocking(held: readonly Acquisition[], { key }: AdvisoryCall, unlock: Command): Finding | undefined {
  const own = held.findLast(({ command }) => sameTask(command, unlock));
  if (!own) return undefined;
  // A parent keeps its lock until its child has finished, and reaches the lock through other calls than the child.
  const outliving = held.find(({ overlapped }) => overlapped === own.command);
  const hasSameStack =
    own.overlapped && String(stackText(own.overlapped.origin)) === String(stackText(own.command.origin));
  const second = outliving ?? (hasSameStack && own.command.origin?.line ? own : undefined);
  if (!second?.overlapped) return undefined;
  const finding = findingOf(key, second.overlapped, second.command);
  second.overlapped = undefined;
  return outliving ? finding : { ...finding, inferred: true };
}

function findingOf(name: string, first: Command, second: Command): Finding {
  const { server, session, kind, client } = second.connection;
  const alternative =
    kind === 'postgres'
      ? text(', or use pg_advisory_xact_lock in its own transaction', '，或在各自的事务中使用 pg_advisory_xact_lock')
      : text('', '');
  return {
    name: 'shared-session',
    server,
    client: client.id,
    subject: name,
    time: second.time,
    ...callSiteOf(second.origin),
    message: text(
      `Two tasks in ${client.id} held the lock ${name} at the same time, because both acquired it on session ${session}.`,
      `${client.id} 的两个任务同时持有锁 ${name}，因为它们都在会话 ${session} 上加锁。`,
    ),
    advice: text(
      `The lock belongs to the session, so any task that gets the same pooled connection acquires it too. Make each task keep its own connection from the lock to the unlock${alternative.en}.`,
      `锁属于会话，因此从连接池拿到同一个连接的任务都能加锁成功。请让每个任务从加锁到解锁独占一个连接${alternative['zh-cn']}。`,
    ),
    evidence: [
      step(first, `One task acquired the lock on session ${session}.`, `一个任务在会话 ${session} 上获取了锁。`),
      step(
        second,
        'Another task acquired it on the same session before it was released.',
        '锁尚未释放，另一个任务就在同一个会话上获取了它。',
      ),
    ],
  };
}
