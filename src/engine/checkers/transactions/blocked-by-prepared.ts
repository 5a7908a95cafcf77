import type { HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import { exitAfter, mentionsTransaction, type Operation } from '../../../common/run-model/operations.ts';
import { lastStates } from '../../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { isResolution } from '../../../common/run-model/run-queries.ts';
import { sqlOf } from '../../../common/run-model/sql-commands.ts';
import { formatProcess } from '../../../common/text/formatting.ts';
import { formatElapsed, formatInstant } from '../../../common/text/run-times.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { blameCommands, blameRecovery } from '../core/blame.ts';
import { type CheckResult, passed, violated } from '../core/check-result.ts';
import { explainRejection } from './recovery-passes.ts';
import { longestWait, type Wait, waitsOf } from './row-lock-waits.ts';

/**
 * Checks that no process is still blocked by a prepared transaction's locks at the end of the run. If the check passes,
 * the result reports the longest time that a process was blocked.
 */
export function checkBlockedByPrepared(events: readonly HistoryEvent[]): CheckResult {
  const run = runModelOf(events);
  const waits = blockedIn(run);
  const still = waits.find(({ over }) => !over);
  if (!still) {
    const name = waits.length > 0 ? 'blocked-for-a-while' : 'nobody-blocked';
    return passed(name, waitedSentence(waits));
  }
  const commands = run.commands.filter((one) => one.service === still.service && mentionsTransaction(one, still.gid));
  const preparing = commands.find((one) => sqlOf(one)?.ends === 'prepare');
  const waiting = [...run.operations.values()].find(
    ({ invoke, completion }) =>
      invoke.process === still.process && invoke.service === undefined && completion === undefined,
  );
  const refused = commands.findLast((one) => one.outcome === 'fail' && isResolution(one));
  const cause = refused ? explainRejection(refused) : preparing && causeOf(events, preparing);
  const blamed = refused ? blameCommands(run, refused) : blameRecovery(run, preparing);
  const { process, target, gid, from, to } = still;
  const length = formatElapsed('after …', from, to);
  const sentence = text(
    `${formatProcess(process, 'The')} is still waiting for ${target} ${length.en}, because the prepared transaction ${gid} holds the row lock.`,
    `${process} ${length['zh-cn']}仍在等 ${target}：这一行被已准备事务 ${gid} 锁着。`,
  );
  return violated('blocked-by-prepared', sentence, {
    cause,
    ...blamed,
    operations: [...(blamed.operations ?? []), waiting?.op].filter((op) => op !== undefined),
    ids: [gid],
    keys: [target],
    interval: { from, to },
  });
}

/** A lock wait and the prepared transaction that caused it. */
interface Blocked extends Wait {
  readonly gid: string;
}

/** Returns all waits caused by prepared transactions. An ongoing wait counts only if its blocker is still prepared. */
function blockedIn(run: RunModel): Blocked[] {
  const gids = (state: ServerState): string[] =>
    state.key.startsWith('prepared/') ? [state.key.slice('prepared/'.length)] : [];
  const ever = new Set(run.states.flatMap(gids));
  const still = new Set(lastStates(run.received).flatMap(gids));
  return waitsOf(run.received).flatMap((wait) => {
    const gid = wait.behind.find((one) => (wait.over ? ever : still).has(one));
    return gid === undefined ? [] : [{ ...wait, gid }];
  });
}

function waitedSentence(waits: readonly Blocked[]): Text {
  const longest = longestWait(waits);
  if (!longest) return text('No process was blocked by a prepared transaction.', '没有进程被已准备事务阻塞。');
  const { process, target, from, to } = longest;
  const length = formatElapsed('…', from, to);
  return text(
    `${formatProcess(process, 'The')} waited ${length.en} for ${target}, which was locked by a prepared transaction.`,
    `${process} 一直在等 ${target}，${length['zh-cn']}：这一行被已准备事务锁着。`,
  );
}

function causeOf(events: readonly HistoryEvent[], { invoke }: Operation): Text {
  const { process, time } = invoke;
  const end = exitAfter(events, invoke);
  const at = formatInstant(time);
  if (!end)
    return text(
      `${formatProcess(process, 'The')} prepared the transaction at ${at.en}.`,
      `${process} 在${at['zh-cn']}完成了该事务的准备。`,
    );
  const ended = formatInstant(end.time);
  return text(
    `${formatProcess(process, 'The')} prepared the transaction at ${at.en} and crashed at ${ended.en}. The transaction is still in doubt: it has been neither committed nor rolled back.`,
    `${process} 在${at['zh-cn']}做完准备，在${ended['zh-cn']}宕机；之后既没有人提交它，也没有人回滚它。`,
  );
}
