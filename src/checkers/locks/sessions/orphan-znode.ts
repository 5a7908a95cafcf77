import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { type Text, text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import {
  childrenOf,
  isUnanswered,
  type Operation,
  type Operations,
  operationsNamed,
  operationsOf,
} from '../../core/operations.ts';
import { type QueueNode, queueNodesByOwner, shortNodeName } from '../model/znode-queue.ts';

/** A client that finds two nodes of its own has so long to remove one, ns. */
const toTidyUp = 500e6;

/**
 * Judges what clients make of a lost reply to `create`: none may leave a node in the queue for `key` that it does not take
 * for its own. 'unknown' when no such reply was lost, or its acquire never came to an end.
 */
export function checkOrphanNode(events: readonly HistoryEvent[], key: string): CheckResult {
  const operations = operationsOf(events);
  const end = events.at(-1)?.time ?? 0;
  const nodesOf = queueNodesByOwner(events, key);
  for (const acquire of operationsNamed(operations, 'acquire', key)) {
    const create = childrenOf(operations, acquire.invoke.op).find(
      (command) => command.invoke.operation.endsWith('.create') && isUnanswered(command),
    );
    if (!create) continue;
    const nodes = nodesOf(acquire.invoke.process);
    const during = { from: create.invoke.time, to: acquire.completion?.time ?? end };
    const first = nodes.find(during);
    const second = nodes.find(during, (node) => node !== first);
    if (!first) continue;
    const both = second ? Math.min(first.to, second.to, end) - second.from : 0;
    if (second && both > toTidyUp) return orphaned(operations, key, { acquire, create, first, second, both });
    if (acquire.completion?.type === 'ok') return found(acquire, first);
  }
  const sentence = text(
    `No client's reply was lost after its node stood in the queue for ${key}.`,
    `没有出现“节点已经进了 ${key} 的队列、回复却丢失”的情况。`,
  );
  return inconclusive('no-reply-lost', sentence);
}

interface Orphan {
  readonly acquire: Operation;
  readonly create: Operation;
  readonly first: QueueNode;
  readonly second: QueueNode;
  /** So long both stood, ns. */
  readonly both: number;
}

function orphaned(operations: Operations, key: string, { acquire, create, first, second, both }: Orphan): CheckResult {
  const { process, op } = acquire.invoke;
  const length = formatDuration(both);
  return {
    outcome: 'violated',
    name: 'orphan-node',
    sentence: text(
      `${process} stood behind a node of its own and did not know it: ${shortNodeName(first)} kept everybody out for ${length}.`,
      `${process} 排在自己的节点后面却不知道：${shortNodeName(first)} 把所有人挡了 ${length}。`,
    ),
    cause: outcome(process, key, first, second),
    operations: [op],
    ...blame(operations, create.invoke.op),
    interval: { from: second.from, to: second.from + both },
  };
}

function outcome(process: string, key: string, first: QueueNode, second: QueueNode): Text {
  const [one, two] = [shortNodeName(first), shortNodeName(second)];
  const made = text(
    `The reply to ${process}'s CREATE was lost, though ${one} stood in the queue for ${key}; ${process} then made ${two}.`,
    `${process} 的 CREATE 的回复丢了，其实 ${one} 已经在 ${key} 的队列里；${process} 又建了 ${two}。`,
  );
  if (first.end !== 'closeSession') return made;
  return text(
    `${made.en} The first went only when ${process}'s session ended.`,
    `${made['zh-cn']}前一个要等 ${process} 的会话结束才会消失。`,
  );
}

function found({ invoke, completion }: Operation, node: QueueNode): CheckResult {
  const length = formatDuration((completion?.time ?? node.from) - node.from);
  const sentence = text(
    `The reply to ${invoke.process}'s CREATE was lost; ${invoke.process} recognised ${shortNodeName(node)} as its own, and had the lock ${length} after the node was made.`,
    `${invoke.process} 的 CREATE 的回复丢了；它认出 ${shortNodeName(node)} 就是自己的，节点建好 ${length} 后拿到了锁。`,
  );
  return passed('lost-reply-survived', sentence, [invoke.op]);
}
