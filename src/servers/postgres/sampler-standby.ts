/**
 * Explains the conflicts between a standby's queries and its startup process, which replays the primary's changes.
 * Source: https://www.postgresql.org/docs/current/hot-standby.html#HOT-STANDBY-CONFLICT
 */
import { listedBlockers } from '../../common/inspector/wait-graph.ts';
import { text } from '../../common/text/text.ts';
import type { SampledSession } from '../core/sample-types.ts';
import type { Limitation } from '../core/sampler.ts';
import type { SessionRow } from './sampler-query.ts';
import type { LockRow, LockWait } from './sampler-waits.ts';

const standby: Limitation = {
  code: 'standby',
  text: text(
    "This server is a standby, so the primary's sessions and their row and advisory locks are not visible. To see them, attach to the primary.",
    '该服务器是备库，看不到主库的会话及其行锁和咨询锁。如需查看，请连接主库。',
  ),
};
const replayedLock: Limitation = {
  code: 'replayed-lock',
  text: text(
    'A query is waiting for the startup process, which holds an exclusive table lock replayed from the primary. Attach to the primary to find the transaction that took it. If that transaction has ended, check the replication lag.',
    '有查询正在等待 startup 进程，该进程持有从主库重放的排他表锁。请连接主库，查找加锁的事务；如果该事务已结束，请检查复制延迟。',
  ),
};
const replayWaiting: Limitation = {
  code: 'replay-waiting',
  text: text(
    "Replay of the primary's changes (the startup process) is waiting for a transaction on this standby, so the standby is falling behind. End that transaction, or Postgres cancels it after max_standby_streaming_delay, unless that is -1.",
    '主库变更的重放（startup 进程）正在等待该备库上的事务，备库的延迟因此不断增加。请结束该事务，否则 Postgres 会在 max_standby_streaming_delay 之后取消它（设为 -1 时不会取消）。',
  ),
};

/** On a standby, only the startup process can request this lock. */
const isReplayed = ({ kind, mode }: LockRow): boolean => kind === 'relation' && mode === 'AccessExclusiveLock';

export function standbyLimitations(sessions: readonly SessionRow[], waits: readonly LockWait<LockRow>[]): Limitation[] {
  const blocksQuery = waits.some(({ blockers }) => blockers.some((lock) => lock.granted && isReplayed(lock)));
  const isWaiting = waits.some(({ request }) => isReplayed(request)) || sessions.some(({ conflict }) => conflict);
  return [...(blocksQuery ? [replayedLock] : []), ...(isWaiting ? [replayWaiting] : []), standby];
}

/**
 * Describes a wait of the startup process that is not in `pg_locks`. Postgres does not say which snapshot still needs
 * the rows that replay has to remove, so the oldest is the candidate.
 */
export function replayWait({ conflict }: SessionRow, sessions: readonly SessionRow[]): SampledSession['wait'] {
  if (!conflict) return undefined;
  const readers = conflict === 'RecoveryConflictSnapshot' ? sessions.filter(({ background }) => !background) : [];
  const oldest = Math.max(...readers.flatMap(({ snapshotAge }) => snapshotAge ?? []));
  const candidates = readers.filter(({ snapshotAge }) => snapshotAge === oldest);
  const blockers = listedBlockers(candidates, true).map(({ pid }) => ({ session: String(pid), inferred: true }));
  return { type: 'other', name: conflict, age: undefined, blockers };
}
