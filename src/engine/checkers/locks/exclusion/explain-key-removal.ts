/** Finds the command that deleted a lock's key while the lock was held, and explains the deletion. */

import { hasTrait, isWritingScript } from '../../../../common/commands/traits.ts';
import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import type { Interval } from '../../../../common/run-model/fault-intervals.ts';
import { expirationOf } from '../../../../common/run-model/lease-ends.ts';
import type { Operation, Operations, RunOperation } from '../../../../common/run-model/model-types.ts';
import {
  childrenOf,
  keyOf,
  observerLag,
  parentOf,
  wasFrozen,
  wasRefused,
} from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { mayTakeEffectIn } from '../../../../common/run-model/run-queries.ts';
import { formatElapsed, formatInstant } from '../../../../common/text/run-times.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { commandName } from '../../../../common/verdicts/display-names.ts';
import { blame, type Explanation } from '../../core/blame.ts';
import type { Hold } from '../model/hold-intervals.ts';

/**
 * Finds the operation that deleted `key` within the time window. Returns undefined unless all candidates belong to one
 * operation, which may have sent the command to several servers.
 */
export function findRemoval(operations: Operations, key: string, window: Interval): Operation | undefined {
  const possible = [...operations.values()].filter(
    (one) => mayTakeEffectIn(window, one) && removes(operations, one, key),
  );
  const senders = new Set(possible.map(({ invoke }) => invoke.parent ?? invoke.op));
  const servers = new Set(possible.map(({ invoke }) => invoke.service));
  return senders.size === 1 && servers.size === possible.length ? possible[0] : undefined;
}

/**
 * Returns whether an operation could have deleted the key. Candidates are DEL and similar commands, scripts run by a
 * release, and releases with no recorded commands.
 */
function removes(operations: Operations, operation: Operation, key: string): boolean {
  const { invoke } = operation;
  if (keyOf(operations, operation) !== key || wasRefused(operation)) return false;
  if (hasTrait(invoke.operation, 'deletes')) return true;
  if (isWritingScript(invoke.operation)) return parentOf(operations, operation)?.invoke.operation === 'release';
  return invoke.operation === 'release' && childrenOf(operations, invoke.op).length === 0;
}

const compareAndDelete = text(
  'Delete the key only if it contains this client’s value, which no other client may use. Compare and delete in one script.',
  '只有键里是本客户端的值时才能删除，而且这个值不能与其他客户端相同。请在同一个脚本里比较并删除。',
);

/**
 * Explains an overlap caused by a command that deleted the holder's lock. The explanation also says why the command's
 * sender did not own the lock.
 * @param window the period in which the key was deleted
 */
export function explainRemoval(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
  removal: Operation,
  loser: Hold,
  window: Interval,
): Explanation {
  const { process, operation, op, time } = removal.invoke;
  const command = commandName(operation);
  const whose = process === loser.process ? text('its own', '自己') : text(`${loser.process}'s`, ` ${loser.process} `);
  const at = formatInstant(time);
  const why = explainOwnership(runModelOf(events), key, removal, window);
  return {
    cause: text(
      `${process}'s ${command} at ${at.en} deleted ${whose.en} lock${why.en}.`,
      `${process} 在${at['zh-cn']}执行的 ${command} 删掉了${whose['zh-cn']}的锁${why['zh-cn']}。`,
    ),
    ...blame(operations, op),
    ...(process !== loser.process && operation.startsWith('redis.') && { advice: compareAndDelete }),
  };
}

/** Explains why the deleting process did not hold the lock. Returns empty text if the history does not show why. */
function explainOwnership(run: RunModel, key: string, removal: Operation, window: Interval): Text {
  const { process, time } = removal.invoke;
  const nothing = text('', '');
  const last = run
    .named('acquire', key)
    .findLast(({ invoke }) => invoke.process === process && invoke.index < removal.invoke.index);
  if (last === undefined || last.completion?.type === 'fail') {
    return text(`, even though ${process} had not acquired it`, `：${process} 自己根本没有拿到锁`);
  }
  if (last.completion?.type !== 'ok') return nothing;
  const expiredAt = leaseEnd(run, key, last, window.to + observerLag);
  if (expiredAt === undefined) return nothing;
  const frozen = wasFrozen(run.received, process, expiredAt)
    ? text(`, while ${process} was frozen`, `（当时 ${process} 卡住了）`)
    : nothing;
  if (expiredAt <= time) {
    const before = formatElapsed('… earlier', expiredAt, time);
    return text(
      `. ${process}'s own lease had expired ${before.en}${frozen.en}`,
      `：${process} 自己的租约早${before['zh-cn']}就到期了${frozen['zh-cn']}`,
    );
  }
  if (expiredAt > window.from) return nothing;
  return text(
    `. The command was delayed until after ${process}'s own lease had expired`,
    `：它在路上耽搁太久，到达时 ${process} 自己的租约已经到期`,
  );
}

/** Returns when a lease expired on the server. If no expiration was reported by `until`, returns the lease's planned end. */
function leaseEnd(run: RunModel, key: string, acquire: RunOperation, until: number): number | undefined {
  const report = run
    .statesOf(key)
    .find(
      ({ time, cause }, i, states) =>
        time >= acquire.from && time <= until && cause === 'expired' && states[i - 1]?.owner === acquire.process,
    );
  const lease = acquire.completion?.lease;
  return report ? expirationOf(run, report) : lease && lease.from + lease.length;
}
