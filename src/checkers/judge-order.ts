import { isPreparation } from '../protocol/commands.ts';
import { formatDuration } from '../protocol/duration.ts';
import type { Completion, HistoryEvent, Invoke } from '../protocol/history.ts';
import { text } from '../protocol/text.ts';
import { blame } from './explanation.ts';
import { IntervalIndex, indexByGroup } from './interval-index.ts';
import type { Judgement } from './judgement.ts';
import type { Operation, Operations } from './operations.ts';
import { operationsOf } from './operations.ts';
import { queueOf } from './queue.ts';

type Won = Operation & { readonly completion: Completion };

/**
 * Whether `key` was got in the order in which it was asked for. One has asked before another only if a server had answered
 * one, or said that its node stood in the queue, before the other began: of two that ask at once either may be first. 'unknown' when nobody waited behind another.
 */
export function judgeOrder(events: readonly HistoryEvent[], key: string): Judgement {
  const operations = operationsOf(events);
  const asked = [...operations.values()].filter(
    ({ invoke }) => invoke.operation === 'acquire' && invoke.key === key && invoke.parent === undefined,
  );
  const answers = firstAnswers(operations);
  const nodesOf = indexByGroup(
    queueOf(events, key),
    ({ owner }) => owner,
    ({ from }) => from,
  );
  /** When it was certain that an acquire had reached the server, ns. */
  const arrived = ({ op, process, time }: Invoke): number =>
    Math.min(
      answers.get(op) ?? Number.POSITIVE_INFINITY,
      nodesOf(process).find({ from: time })?.from ?? Number.POSITIVE_INFINITY,
    );
  const won = asked
    .filter((operation): operation is Won => operation.completion?.type === 'ok')
    .sort((a, b) => a.completion.time - b.completion.time);
  const invoked = new IntervalIndex(won, ({ invoke }) => invoke.time);
  // With start and end swapped, a query finds the acquires that lie entirely within its bounds.
  const contained = new IntervalIndex(
    won,
    ({ completion }) => completion.time,
    ({ invoke }) => invoke.time,
  );
  let waited = false;
  for (const { invoke: passed, completion } of asked) {
    // Whoever died or gave up lets the others by.
    if (completion && completion.type !== 'ok') continue;
    const wait = { from: arrived(passed), to: completion?.time ?? Number.POSITIVE_INFINITY };
    const late = contained.find(wait, (other) => other.completion.time < wait.to);
    if (late) return overtaking(operations, key, passed, late);
    waited ||= invoked.find(wait, ({ invoke }) => invoke.time < wait.to) !== undefined;
  }
  if (!waited) {
    const nobody = text(`Nobody waited for ${key} behind another.`, `没有人排在别人后面等过 ${key}。`);
    return { outcome: 'unknown', name: 'nobody-queued', sentence: nobody, operations: [] };
  }
  const order = won.map(({ invoke }) => invoke.process);
  return {
    outcome: 'holds',
    name: 'first-come-first-served',
    sentence: text(
      `First come, first served: ${order.join(', ')} got ${key} in the order in which they had asked.`,
      `先来先得：${order.join('、')} 按排队的先后顺序拿到了 ${key}。`,
    ),
    operations: [],
  };
}

/** When a server first answered a command by which an operation asked for something, by the operation's `op`, ns. */
function firstAnswers(operations: Operations): ReadonlyMap<number, number> {
  const answers = new Map<number, number>();
  for (const { invoke, completion } of operations.values()) {
    if (invoke.parent === undefined || completion?.type !== 'ok' || isPreparation(invoke.operation)) continue;
    answers.set(invoke.parent, Math.min(completion.time, answers.get(invoke.parent) ?? Number.POSITIVE_INFINITY));
  }
  return answers;
}

function overtaking(operations: Operations, key: string, passed: Operation['invoke'], late: Won): Judgement {
  const earlier = formatDuration(late.invoke.time - passed.time);
  const { process, op } = late.invoke;
  return {
    outcome: 'violated',
    name: 'overtaken',
    sentence: text(
      `${process} got ${key} before ${passed.process}, who had asked ${earlier} earlier and was still waiting.`,
      `${process} 抢在 ${passed.process} 前面拿到了 ${key}，而 ${passed.process} 早来了 ${earlier}，还在等。`,
    ),
    operations: [passed.op, op],
    ...blame(operations, op),
    interval: { from: late.invoke.time, to: late.completion.time },
  };
}
