import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import type { RunOperation } from '../../../../common/run-model/model-types.ts';
import {
  endOf,
  isUnanswered,
  type Operation,
  observerLag,
  succeeded,
} from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { blameOperation } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';
import { type QueueNode, queueNodesByOwner, shortNodeName } from '../model/znode-queue.ts';

/** Time allowed for a client to delete a duplicate node from the queue, in ns. */
const cleanupTimeout = 500e6;

/**
 * Checks that the queue for `key` contains no orphaned node after the response to a `create` request is lost. The
 * result is inconclusive if no such response was lost or the affected `acquire` call never completed.
 */
export function checkOrphanNode(events: readonly HistoryEvent[], key: string): CheckResult {
  const run = runModelOf(events);
  const end = run.end;
  const nodesOf = queueNodesByOwner(events, key);
  for (const acquire of run.named('acquire', key)) {
    const create = run.childrenOf(acquire).find((command) => command.name.endsWith('.create') && isUnanswered(command));
    if (!create) continue;
    const nodes = nodesOf(acquire.process);
    const during = { from: create.from, to: acquire.completion?.time ?? end };
    const first = nodes.find(during);
    const second = nodes.find(during, (node) => node !== first);
    if (!first) continue;
    const overlap = second ? Math.min(first.to, second.to, end) - second.from : 0;
    if (second && overlap > cleanupTimeout) {
      const { process, op } = acquire;
      const length = formatElapsed('for …', second.from, second.from + overlap);
      const sentence = text(
        `Client ${process} queued behind its own orphaned node, ${shortNodeName(first)}, which blocked every client ${length.en}.`,
        `${process} 排在自己的节点后面却不知道：${shortNodeName(first)} 挡住了所有人，${length['zh-cn']}。`,
      );
      return violated('orphan-node', sentence, {
        cause: explainOrphan(process, key, first, second),
        ...blameOperation(run, op, create.op),
        interval: { from: second.from, to: second.from + overlap },
      });
    }
    if (acquire.completion?.type === 'ok') return second ? replaced(acquire) : found(acquire, first);
  }
  const sentence = text(
    `No response was lost after a client's node joined the queue for ${key}.`,
    `没有出现“节点已经进了 ${key} 的队列、响应却丢失”的情况。`,
  );
  return inconclusive('no-reply-lost', sentence);
}

/**
 * Like {@link checkOrphanNode}, but sets no deadline for deleting a duplicate. Use it only after every client has had
 * the chance to finish. Returns undefined if no orphan is left.
 */
export function checkLeftoverNode(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const run = runModelOf(events);
  for (const acquire of run.named('acquire', key)) {
    const { process, op } = acquire;
    const nodes = nodesCreatedBy(run, acquire, key);
    const [first, second] = nodes.slice(nodes.findIndex(({ create }) => isUnanswered(create)));
    const left = nodes.filter(({ end }) => end !== 'delete');
    // A client that is still waiting needs one node.
    if (!first || !second || !left[0] || left.length <= (succeeded(acquire) ? 0 : 1)) continue;
    const sentence = text(
      `${process} left an orphaned node, ${shortNodeName(left[0])}, which blocks the queue until ${process}'s session ends.`,
      `${process} 留下了孤儿节点 ${shortNodeName(left[0])}，它会一直堵住队列，直到 ${process} 的会话结束。`,
    );
    return violated('orphan-node', sentence, {
      cause: explainOrphan(process, key, first, second),
      ...blameOperation(run, op, first.create.op),
      interval: { from: second.from, to: run.end },
    });
  }
  return undefined;
}

/** Returns the queue nodes of an `acquire` call, each with the command that created it. */
export function nodesCreatedBy(
  run: RunModel,
  acquire: Operation,
  key: string,
): (QueueNode & { readonly create: RunOperation })[] {
  const creates = run.childrenOf(acquire).filter(({ name }) => name.endsWith('.create'));
  const during = { from: acquire.invoke.time, to: endOf(acquire) + observerLag };
  return queueNodesByOwner(
    run.received,
    key,
  )(acquire.invoke.process)
    .filter(during)
    .flatMap((node) => {
      const create =
        creates.find(({ reply }) => reply === node.path) ??
        creates.findLast((one) => isUnanswered(one) && one.from <= node.from && node.from <= endOf(acquire));
      return create ? { ...node, create } : [];
    });
}

function explainOrphan(process: string, key: string, first: QueueNode, second: QueueNode): Text {
  const [one, two] = [shortNodeName(first), shortNodeName(second)];
  const made = text(
    `${process}'s CREATE added ${one} to the queue for ${key}, but the response was lost, so ${process} also created ${two}.`,
    `${process} 的 CREATE 的响应丢了，其实 ${one} 已经在 ${key} 的队列里；${process} 又建了 ${two}。`,
  );
  if (first.end !== 'closeSession') return made;
  return text(
    `${made.en} The first node was not deleted until ${process}'s session ended.`,
    `${made['zh-cn']}前一个要等 ${process} 的会话结束才会消失。`,
  );
}

function found({ invoke, completion }: Operation, node: QueueNode): CheckResult {
  const length = formatElapsed('… after', node.from, completion?.time ?? node.from);
  const sentence = text(
    `The response to ${invoke.process}'s CREATE was lost, but ${invoke.process} recognized ${shortNodeName(node)} as its own node and acquired the lock ${length.en} creating it.`,
    `${invoke.process} 的 CREATE 的响应丢了；它认出 ${shortNodeName(node)} 就是自己的，节点建好${length['zh-cn']}拿到了锁。`,
  );
  return passed('lost-reply-survived', sentence, [invoke.op]);
}

function replaced({ invoke: { process, op } }: Operation): CheckResult {
  const sentence = text(
    `The response to ${process}'s CREATE was lost, and ${process} created a second node, but the duplicate did not stay in the queue.`,
    `${process} 的 CREATE 的响应丢了，它又建了一个节点，但重复的节点没有留在队列里。`,
  );
  return passed('lost-reply-survived', sentence, [op]);
}
