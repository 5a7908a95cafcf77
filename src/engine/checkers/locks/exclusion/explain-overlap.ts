/**
 * Explains why two clients held a lock at the same time. The explanation is based only on the history. The evidence
 * consists of the changes to the key between the two acquisitions and the commands that could have made those changes.
 */

import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import type { Interval } from '../../../../common/run-model/fault-intervals.ts';
import { expirationOf } from '../../../../common/run-model/lease-ends.ts';
import { isWrite, keyOf, wasFrozen, wasRefused } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { mayTakeEffectIn } from '../../../../common/run-model/run-queries.ts';
import { serverName } from '../../../../common/servers/server-kinds.ts';
import { formatInstant } from '../../../../common/text/run-times.ts';
import { text } from '../../../../common/text/text.ts';
import { commandPhrase } from '../../../../common/verdicts/display-names.ts';
import { blame, type Explanation } from '../../core/blame.ts';
import { explainUngrantedAcquire } from '../../core/explain-response.ts';
import type { Hold, Overlap } from '../model/hold-intervals.ts';
import { acquisitionsOf } from '../model/server-grants.ts';
import { explainRemoval, findRemoval } from './explain-key-removal.ts';
import { explainEarlyEntry, explainOldSession } from './explain-queue-jump.ts';

/**
 * A client's loss of a lock. `granted` and `gone` are the server states observed when the lock was granted and when it
 * was lost.
 */
interface Loss {
  readonly loser: Hold;
  readonly granted: ServerState;
  readonly gone: ServerState;
}

/** Explains a mutual exclusion violation on `key`. Returns undefined if the history does not establish the cause. */
export function explainExclusion(
  events: readonly HistoryEvent[],
  key: string,
  violation: Overlap,
): Explanation | undefined {
  const run = runModelOf(events);
  const neverEntitled =
    explainOldSession(events, run.operations, key, violation) ??
    explainEarlyEntry(events, run.operations, key, violation) ??
    explainUngranted(run, key, violation);
  if (neverEntitled) return neverEntitled;
  const loss = findLoss(run.statesOf(key), run, violation);
  if (loss === undefined) return explainUnseen(run, key, violation);
  const { loser, granted, gone } = loss;
  if (gone.value === null && gone.cause === 'expired') return explainExpiry(run, loser, gone);
  if (wasRestarted(events, granted, gone)) {
    const [name, at] = [serverName(gone.service), formatInstant(gone.time)];
    return {
      cause: text(
        `${name} restarted and came back up at ${at.en} without ${loser.process}'s lock.`,
        `${name} 重启过，在${at['zh-cn']}恢复时，${loser.process} 的锁已经没了。`,
      ),
    };
  }
  if (gone.cause === 'seen') return undefined;
  // Search only until the second holder's acquire returned, because the lock was necessarily lost by then.
  const window = { from: grantedFrom(run, loser), to: Math.min(gone.time, violation.from) };
  if (gone.value !== null && gone.session === undefined) return explainOverwriting(run, key, loss, window);
  const removal = findRemoval(run.operations, key, window);
  if (removal !== undefined) return explainRemoval(events, run.operations, key, removal, loser, window);
  // An ephemeral node is usually deleted by the client that owns it, so the deletion does not explain the overlap.
  if (granted.session !== undefined) return undefined;
  const at = formatInstant(gone.time);
  return {
    cause: text(
      `The key was deleted at ${at.en}, while ${loser.process} held the lock.`,
      `key 在${at['zh-cn']}被删掉了，而当时锁在 ${loser.process} 手里。`,
    ),
  };
}

/** Explains an overlap caused by a client that reported success although no observed server had granted it the lock. */
function explainUngranted(run: RunModel, key: string, { first, second }: Overlap): Explanation | undefined {
  if (run.statesOf(key).length === 0) return undefined;
  const wrong = acquisitionsOf(run.received, key).findLast(
    ({ invoke: { op }, grant }) => grant === undefined && (op === first.op || op === second.op),
  );
  return wrong && explainUngrantedAcquire(run.operations, wrong.invoke);
}

/**
 * Explains an overlap when the history contains no server states. In that case, the only detectable cause is a command
 * that deleted the key. A deletion is reported only if the acquisition order is certain and the first holder's lease
 * had not expired.
 */
function explainUnseen(run: RunModel, key: string, { first, second, from }: Overlap): Explanation | undefined {
  const won = run.operations.get(first.op)?.completion;
  if (won?.lease === undefined || grantedFrom(run, second) < first.from) return undefined;
  const window = { from: grantedFrom(run, first), to: from };
  const removal = findRemoval(run.operations, key, window);
  return removal && explainRemoval(run.received, run.operations, key, removal, first, window);
}

/** Determines how the earlier holder lost the lock before the server granted it to the later holder. */
function findLoss(states: readonly ServerState[], run: RunModel, { first, second }: Overlap): Loss | undefined {
  const [one, two] = [grantOf(states, run, first), grantOf(states, run, second)];
  if (one === -1 || two === -1) return undefined;
  const loser = one < two ? first : second;
  const granted = states[Math.min(one, two)];
  const gone = states
    .slice(Math.min(one, two) + 1)
    .find((state) => state.service === granted?.service && state.owner !== loser.process);
  return granted && gone && { loser, granted, gone };
}

/**
 * Returns the index of the server state that shows the holder receiving the lock. Returns -1 if there is no such state.
 */
function grantOf(states: readonly ServerState[], run: RunModel, hold: Hold): number {
  const acquire = run.operations.get(hold.op);
  const token = acquire?.completion?.token;
  const withSameToken = [...run.operations.values()].filter(({ completion }) => completion?.token === token);
  if (token !== undefined && withSameToken.length === 1) return states.findIndex((state) => state.value === token);
  // After a lost response, the server may grant the lock twice during one `acquire` call. Use the last grant before the
  // process calls `acquire` again.
  const since = acquire?.from ?? hold.from;
  const until =
    run.named('acquire').find((one) => one.process === hold.process && one !== acquire && one.from >= hold.from)
      ?.from ?? Infinity;
  const owners = new Map<string, string | null>();
  let last = -1;
  for (const [i, { service, owner, time }] of states.entries()) {
    if (owner === hold.process && time >= since && time < until && owners.get(service) !== owner) last = i;
    owners.set(service, owner);
  }
  return last;
}

/** Returns when the successful command was sent (ns), which is a lower bound on the time of the grant. */
function grantedFrom(run: RunModel, hold: Hold): number {
  const winning = run.childrenOf(hold.op).findLast((one) => one.completion?.type === 'ok' && !wasRefused(one));
  return (winning ?? run.operations.get(hold.op))?.from ?? hold.from;
}

function explainExpiry(run: RunModel, loser: Hold, gone: ServerState): Explanation {
  const at = formatInstant(expirationOf(run, gone));
  const process = loser.process;
  const cause = wasFrozen(run.received, process, gone.time)
    ? text(
        `${process}'s lease expired at ${at.en}, while ${process} was frozen. It resumed as if it still held the lock.`,
        `${process} 的租约在${at['zh-cn']}到期，当时 ${process} 卡住了，醒来还以为锁在自己手里。`,
      )
    : text(
        `${process}'s lease expired at ${at.en}, but ${process} continued as if it still held the lock.`,
        `${process} 的租约在${at['zh-cn']}到期，${process} 却不知道，还以为锁在自己手里。`,
      );
  return { cause, ...blame(run.operations, loser.op) };
}

function explainOverwriting(
  run: RunModel,
  key: string,
  { loser, granted, gone }: Loss,
  window: Interval,
): Explanation | undefined {
  const { owner } = gone;
  if (owner === null) return undefined;
  const inFlight = [...run.operations.values()].filter(
    (one) =>
      isWrite(one.name) && !wasRefused(one) && keyOf(run.operations, one) === key && mayTakeEffectIn(window, one),
  );
  const writes = inFlight.filter(({ process }) => process === owner);
  // The value names the new owner, not the writer: a release can hand the lock to a waiter.
  const handover = inFlight.findLast(
    (one) =>
      one.process !== loser.process &&
      one.process !== owner &&
      one.from >= Math.min(granted.time, loser.from) &&
      run.parentOf(one)?.name === 'release',
  )?.invoke;
  const changed = formatInstant(gone.time);
  if (handover && !writes.some((one) => one.name.includes('set') && one.outcome === 'ok')) {
    const [command, sent] = [commandPhrase(handover), formatInstant(handover.time)];
    return {
      cause: text(
        `${handover.process}'s release sent ${command} at ${sent.en}, while ${loser.process} held the lock. By ${changed.en}, the lock had passed to ${owner}.`,
        `${handover.process} 的 release 在${sent['zh-cn']}发送了 ${command}，而当时锁在 ${loser.process} 手里。到${changed['zh-cn']}时，锁已被转给 ${owner}。`,
      ),
      actor: { process: handover.process, operation: 'release' },
      ...blame(run.operations, handover.op),
    };
  }
  const [write] = writes;
  if (!write) {
    return {
      cause: text(
        `The lock passed to ${owner} at ${changed.en}, while ${loser.process} still held it.`,
        `锁在${changed['zh-cn']}被转给了 ${owner}，而当时它还在 ${loser.process} 手里。`,
      ),
    };
  }
  const at = formatInstant(writes.length === 1 ? write.from : gone.time);
  return {
    cause: text(
      `${owner}'s SET at ${at.en} overwrote the lock while ${loser.process} still held it.`,
      `${owner} 在${at['zh-cn']}的 SET 直接覆盖了 ${loser.process} 持有的锁。`,
    ),
    ...(writes.length === 1 ? blame(run.operations, write.op) : {}),
  };
}

function wasRestarted(events: readonly HistoryEvent[], granted: ServerState, gone: ServerState): boolean {
  return events.some((event) => {
    if (event.index <= granted.index || event.index >= gone.index) return false;
    if (event.type === 'life') return event.of === gone.service && event.phase === 'exit';
    return (
      event.type === 'fault' && event.target === gone.service && (event.fault === 'kill' || event.fault === 'restart')
    );
  });
}
