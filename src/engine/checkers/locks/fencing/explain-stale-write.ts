/** Explains why the store accepted a previous holder's write after a newer holder's write. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import type { Operations } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { analyze } from '../../../../common/sql/analyze.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { blame, type Explanation } from '../../core/blame.ts';
import type { AcceptedWrite, StaleWrite } from './store-writes.ts';

export function explainStale(events: readonly HistoryEvent[], { newer, late }: StaleWrite): Explanation {
  const run = runModelOf(events);
  const sent = sentToken(run, newer, late);
  const compared = sent ? undefined : tokens(run, newer, late);
  return {
    cause: sent ?? compared ?? noToken(run, newer, late),
    ...(!compared && { actor: { process: late.write.invoke.process, operation: 'write' } }),
    keys: [late.state.key],
    ...blame(run.operations, commandWithValue(run, late) ?? late.write.invoke.op),
  };
}

/** Explains a stale write by the token in its arguments. Returns undefined if the arguments add no information. */
function sentToken(run: RunModel, newer: AcceptedWrite, late: AcceptedWrite): Text | undefined {
  const [a, b] = [late.write.invoke.process, newer.write.invoke.process];
  const [own, theirs] = [late, newer].map(({ turn }) => fenceOfTurn(run.operations, turn?.op));
  const args = run.operations.get(commandWithValue(run, late) ?? -1)?.args;
  if (own === undefined || !Array.isArray(args)) return undefined;
  const sent = args.map(String);
  if (!sent.includes(String(own))) {
    if (late.fence === undefined || late.fence <= own || !sent.includes(String(late.fence))) return undefined;
    return text(
      `${a} acquired the lock with fencing token ${own}, but its write carried ${late.fence}, so the store could not detect the stale write.`,
      `${a} 拿锁时得到的令牌是 ${own}，写入时带的却是 ${late.fence}，存储因此无法识别这次过期写入。`,
    );
  }
  if (theirs !== undefined && (newer.fence ?? 0n) < theirs) {
    return text(
      `${a}'s write carried fencing token ${own}, but ${b}'s token ${theirs} had not been stored in the row.`,
      `${a} 的写入带了令牌 ${own}，但 ${b} 写入之后，行里并没有存下 ${b} 的令牌 ${theirs}。`,
    );
  }
  const { words } = analyze(sent[0] ?? '', 'postgres');
  const isCompared =
    words.includes('WHERE') && words.slice(words.indexOf('WHERE')).some((word) => /^"?FENCE"?$/.test(word));
  if (theirs !== undefined && newer.fence === theirs && (own >= theirs || !isCompared)) return undefined;
  return text(
    `${a}'s write carried the outdated fencing token ${own}, but the store still accepted it after ${b}'s write.`,
    `${a} 的写入带的是旧令牌 ${own}，存储却在 ${b} 写入之后仍然接受了它。`,
  );
}

/**
 * Explains why fencing tokens did not prevent a stale write: either the tokens did not increase, or they were never
 * compared. Returns undefined if the row did not contain the newer holder's token.
 */
function tokens(run: RunModel, newer: AcceptedWrite, late: AcceptedWrite): Text | undefined {
  const [a, b] = [late.write.invoke.process, newer.write.invoke.process];
  if (newer.fence === undefined || newer.fence !== fenceOfTurn(run.operations, newer.turn?.op)) return undefined;
  const token = fenceOfTurn(run.operations, late.turn?.op);
  if (token !== undefined && token >= newer.fence) {
    return text(
      `${b} acquired the lock later, but its fencing token (${newer.fence}) was not greater than ${a}'s (${token}), so the store could not detect the stale write.`,
      `${b} 拿锁更晚，令牌 ${newer.fence} 却不比 ${a} 的 ${token} 大：存储分不清谁来迟了。`,
    );
  }
  return text(
    `The row already contained ${b}'s fencing token ${newer.fence}, but ${a}'s write${token === undefined ? '' : ` (token ${token})`} was not checked against it.`,
    `行里已经是 ${b} 的令牌 ${newer.fence}，而 ${a} 的写入${token === undefined ? '' : `（令牌 ${token}）`}没有和它比较。`,
  );
}

function noToken(run: RunModel, newer: AcceptedWrite, { write }: AcceptedWrite): Text {
  const a = write.invoke.process;
  const wasInFlight = run.childrenOf(write).every(({ from }) => from < (newer.turn?.from ?? 0));
  return text(
    `${a}'s write ${wasInFlight ? 'was already in flight and ' : ''}carried no fencing token, so the store could not reject it.`,
    `${a} 的写入${wasInFlight ? '已经发出，又' : ''}没有带隔离令牌，存储无从拒绝。`,
  );
}

/** Returns the fencing token from an `acquire` call, or undefined if there is no numeric token. */
export function fenceOfTurn(operations: Operations, acquire: number | undefined): bigint | undefined {
  const fence = acquire === undefined ? undefined : operations.get(acquire)?.completion?.fence;
  return fence !== undefined && /^\d+$/.test(fence) ? BigInt(fence) : undefined;
}

/**
 * Returns the command that sent a write to the store, by finding the last command whose arguments contain the written
 * value.
 */
function commandWithValue(run: RunModel, { write: { invoke } }: AcceptedWrite): number | undefined {
  const value = String(invoke.value);
  const carries = (args: unknown): boolean => Array.isArray(args) && args.some((arg) => `${arg}`.includes(value));
  return run.childrenOf(invoke.op).findLast((one) => carries(one.args))?.op;
}
