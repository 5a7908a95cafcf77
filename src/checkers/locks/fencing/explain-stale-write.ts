/** How a store came to take a write of an earlier turn after one of a later: what there was by which it could have refused. */
import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { type Text, text } from '../../../protocol/text.ts';
import { blame, type Explanation } from '../../core/blame.ts';
import { childrenOf, type Operations, operationsOf, wasFrozen } from '../../core/operations.ts';
import type { AcceptedWrite, StaleWrite } from './store-writes.ts';

export function explainStale(events: readonly HistoryEvent[], { newer, late }: StaleWrite): Explanation {
  const operations = operationsOf(events);
  return {
    cause: tokens(operations, newer, late) ?? noToken(events, late),
    ...blame(operations, commandOf(operations, late) ?? late.write.invoke.op),
  };
}

/** The two had tokens: either the store did not compare them, or they did not grow. undefined: there is none in the row. */
function tokens(operations: Operations, newer: AcceptedWrite, late: AcceptedWrite): Text | undefined {
  const [a, b] = [late.write.invoke.process, newer.write.invoke.process];
  if (newer.fence === undefined || newer.fence !== fenceOfTurn(operations, newer.turn?.op)) return undefined;
  const token = fenceOfTurn(operations, late.turn?.op);
  if (token !== undefined && token >= newer.fence) {
    return text(
      `${b} got the lock later, but its token ${newer.fence} is not higher than ${a}'s ${token}: so the store could not tell who was late.`,
      `${b} 拿锁更晚，令牌 ${newer.fence} 却不比 ${a} 的 ${token} 大：存储分不清谁来迟了。`,
    );
  }
  return text(
    `The row had ${b}'s token ${newer.fence}, and ${a}'s write${token === undefined ? '' : `, with token ${token},`} was not compared with it.`,
    `行里已经是 ${b} 的令牌 ${newer.fence}，而 ${a} 的写入${token === undefined ? '' : `（令牌 ${token}）`}没有和它比较。`,
  );
}

function noToken(events: readonly HistoryEvent[], { write, turn, state }: AcceptedWrite): Text {
  const a = write.invoke.process;
  const written = formatDuration(state.time);
  if (!turn || turn.to >= state.time) {
    return text(
      `${a}'s write reached the store at ${written}, and nothing told the store that it was late.`,
      `${a} 的写入在 ${written} 到达存储，而存储无从知道它来迟了。`,
    );
  }
  const over = formatDuration(Math.min(turn.told ?? turn.to, state.time));
  return wasFrozen(events, a, turn.to)
    ? text(
        `${a}'s lock was over at ${over}, while ${a} was frozen. Its write at ${written} carried no token by which the store could have refused it.`,
        `${a} 的锁在 ${over} 就没了，当时 ${a} 卡住了。它在 ${written} 的写入没有带令牌，存储无从拒绝。`,
      )
    : text(
        `${a}'s lock was over at ${over}. Its write at ${written} carried no token by which the store could have refused it.`,
        `${a} 的锁在 ${over} 就没了。它在 ${written} 的写入没有带令牌，存储无从拒绝。`,
      );
}

/** The token that a client was told with the turn that this acquire won, if it is a number. */
export function fenceOfTurn(operations: Operations, acquire: number | undefined): bigint | undefined {
  const told = acquire === undefined ? undefined : operations.get(acquire)?.completion?.fence;
  return told !== undefined && /^\d+$/.test(told) ? BigInt(told) : undefined;
}

/** The command by which the write reached the store: the last of the write that carries its value. */
function commandOf(operations: Operations, { write: { invoke } }: AcceptedWrite): number | undefined {
  const value = String(invoke.value);
  const carries = (args: unknown): boolean => Array.isArray(args) && args.some((arg) => `${arg}`.includes(value));
  return childrenOf(operations, invoke.op).findLast((one) => carries(one.invoke.value))?.invoke.op;
}
