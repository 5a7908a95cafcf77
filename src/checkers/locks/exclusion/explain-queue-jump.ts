/** How somebody came to take a lock by a queue for its own while another was first: from the znodes that stood there. */

import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { type Text, text } from '../../../protocol/text.ts';
import { blame, type Explanation } from '../../core/blame.ts';
import { lastCommandOf, type Operations, observerLag } from '../../core/operations.ts';
import type { Overlap } from '../model/hold-intervals.ts';
import { acquisitionsOf, isOfOldSession, lastResponseOf } from '../model/server-grants.ts';
import { type QueueNode, queueOf, shortNodeName } from '../model/znode-queue.ts';

/** Explains that one got in while the other's node was before its own; undefined when there was no queue, or none was. */
export function explainEarlyEntry(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
  { first, second }: Overlap,
): Explanation | undefined {
  const queue = queueOf(events, key);
  for (const [early, other] of [
    [second, first],
    [first, second],
  ] as const) {
    const { process, from } = early;
    const at = queue.findLastIndex(
      (node) => node.owner === process && node.from <= from + observerLag && node.to > from,
    );
    const ahead = queue.slice(0, Math.max(0, at)).find((node) => node.owner === other.process && node.to > from);
    if (!ahead) continue;
    const before = queue
      .slice(0, at)
      .findLast((node) => node !== ahead && node.to <= from + observerLag && from - node.to < observerLag);
    const line = blame(operations, lastCommandOf(operations, early.op));
    return { cause: before ? tookForItsTurn(process, before, ahead) : gotInBehind(process, ahead), ...line };
  }
  return undefined;
}

/** Explains that the first had gone to work on a node of a session that it had given up; undefined when it had not. */
export function explainOldSession(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
  { first: { op, process } }: Overlap,
): Explanation | undefined {
  const grant = acquisitionsOf(events, key).find(({ invoke }) => invoke.op === op)?.grant;
  const answer = lastResponseOf(operations, op);
  if (!answer || !grant?.gone || !isOfOldSession(grant, answer)) return undefined;
  const at = formatDuration(grant.gone.at);
  return {
    cause: text(
      `${process} had begun another session, and took the node of its old one for its own. That node went with the old session at ${at}.`,
      `${process} 已经换了新会话，却把旧会话的节点当成了自己的。旧会话在 ${at} 结束，这个节点也跟着没了。`,
    ),
    ...blame(operations, answer.op),
  };
}

function gotInBehind(process: string, ahead: QueueNode): Text {
  return text(
    `${process} got in out of turn: ${label(ahead)} was still first in the queue.`,
    `还没轮到 ${process}，它就进来了：排在最前的仍是 ${label(ahead)}。`,
  );
}

function tookForItsTurn(process: string, before: QueueNode, ahead: QueueNode): Text {
  const gone = formatDuration(before.to);
  const why = before.end === 'closeSession' ? text('with its session', '随会话消失') : text('deleted', '被删除');
  return text(
    `The node before ${process}'s, ${label(before)}, went at ${gone} (${why.en}), and ${process} took that for its turn. But ${label(ahead)} was still first.`,
    `${process} 前面的节点 ${label(before)} 在 ${gone} ${why['zh-cn']}，${process} 就当是轮到自己了，其实排在最前的仍是 ${label(ahead)}。`,
  );
}

/** A node, and whose it is: "lock-0000000003 (A)". */
function label(node: QueueNode): string {
  return node.owner === null ? shortNodeName(node) : `${shortNodeName(node)} (${node.owner})`;
}
