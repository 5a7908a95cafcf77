/** Uses the znode queue to explain why a client entered the critical section when it was not first in line. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import {
  childrenOf,
  lastCommandOf,
  type Operations,
  observerLag,
  succeeded,
} from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatInstant } from '../../../../common/text/run-times.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { blame, type Explanation } from '../../core/blame.ts';
import type { Overlap } from '../model/hold-intervals.ts';
import { acquisitionsOf, isOfOldSession, lastResponseOf } from '../model/server-grants.ts';
import { type QueueNode, queueOf, shortNodeName } from '../model/znode-queue.ts';

/**
 * Explains an overlap in which a client entered the critical section while the other holder was ahead of it in the
 * queue. Returns undefined for any other overlap.
 */
export function explainEarlyEntry(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
  { first, second }: Overlap,
): Explanation | undefined {
  const queue = queueOf(events, key);
  const run = runModelOf(events);
  for (const [early, other] of [
    [second, first],
    [first, second],
  ] as const) {
    const { process, from } = early;
    const isOwn = (node: QueueNode): boolean =>
      node.owner === process && node.from <= from + observerLag && node.to > from;
    // The node of the client's next `acquire` can also appear within the observer lag.
    const responses = new Set(childrenOf(operations, early.op).map(({ completion }) => completion?.value));
    const created = queue.findLastIndex((node) => isOwn(node) && responses.has(node.path));
    const at = created === -1 ? queue.findLastIndex(isOwn) : created;
    const ahead = queue.slice(0, Math.max(0, at)).find((node) => node.owner === other.process && node.to > from);
    if (!ahead) continue;
    // The observer can report a deletion after the next client has already acted on it.
    const deletion = run.named('zookeeper.delete', ahead.path).find((one) => succeeded(one) && one.from < from)?.invoke;
    if (deletion) return { cause: holderDeleted(deletion.process, ahead), ...blame(operations, deletion.op) };
    const before = queue
      .slice(queue.indexOf(ahead) + 1, at)
      .findLast((node) => node.owner !== process && node.to <= from + observerLag && from - node.to < observerLag);
    const cause = before ? predecessorDisappeared(process, before, ahead) : enteredOutOfTurn(process, ahead);
    return { cause, ...blame(operations, lastCommandOf(operations, early.op)) };
  }
  return undefined;
}

/**
 * Explains an overlap that occurred because the first holder relied on a znode from an abandoned session. Returns
 * undefined if the overlap has a different cause.
 */
export function explainOldSession(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
  { first: { op, process } }: Overlap,
): Explanation | undefined {
  const grant = acquisitionsOf(events, key).find(({ invoke }) => invoke.op === op)?.grant;
  const response = lastResponseOf(operations, op);
  if (!response || !grant?.gone || !isOfOldSession(grant, response)) return undefined;
  const at = formatInstant(grant.gone.at);
  return {
    cause: text(
      `${process} started a new session but kept relying on a node from its old session. That node was deleted when the old session ended at ${at.en}.`,
      `${process} 已经换了新会话，却把旧会话的节点当成了自己的。旧会话在${at['zh-cn']}结束，这个节点也跟着没了。`,
    ),
    ...blame(operations, response.op),
  };
}

function holderDeleted(process: string, node: QueueNode): Text {
  return text(
    `${process} deleted ${label(node)} while its owner still held the lock.`,
    `${process} 删除了 ${label(node)}，而它的持有者还在用锁。`,
  );
}

function enteredOutOfTurn(process: string, ahead: QueueNode): Text {
  return text(
    `${process} entered the critical section while ${label(ahead)} was still first in the queue.`,
    `还没轮到 ${process}，它就进来了：排在最前的仍是 ${label(ahead)}。`,
  );
}

function predecessorDisappeared(process: string, before: QueueNode, ahead: QueueNode): Text {
  const gone = formatInstant(before.to);
  const why =
    before.end === 'closeSession'
      ? text('was deleted when its session ended', '随会话消失')
      : text('was deleted', '被删除');
  return text(
    `${process} assumed it held the lock once its predecessor was gone. That node, ${label(before)}, ${why.en} at ${gone.en}, but ${label(ahead)} was still first in the queue.`,
    `${process} 前面的节点 ${label(before)} 在${gone['zh-cn']}${why['zh-cn']}，${process} 就当是轮到自己了，其实排在最前的仍是 ${label(ahead)}。`,
  );
}

/** Formats a node with its owner, such as "lock-0000000003 (A)". */
function label(node: QueueNode): string {
  return node.owner === null ? shortNodeName(node) : `${shortNodeName(node)} (${node.owner})`;
}
