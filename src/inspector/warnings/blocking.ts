/** Raises the `idle-blocker`, `prepared-in-doubt` and `deadlock` warnings. An ongoing problem is reported only once. */
import type { Snapshot, TransactionRecord } from '../../common/protocol/inspector/records.ts';
import {
  isCandidate,
  isSameTask,
  serverOf,
  stateSince,
  type WaitEdge,
  waitCycles,
  waitEdges,
} from '../../common/protocol/inspector/wait-graph.ts';
import { deadlockError } from '../../servers/mariadb/connector/transaction-status.ts';
import type { Finding } from '../tracker.ts';
import type { Command, Reply } from '../traffic.ts';
import { deadlock, deadlockVictim, idleBlocker, idleCandidates, preparedInDoubt } from './blocking-messages.ts';

/**
 * How long each condition must last before it triggers a warning, in nanoseconds. Brief occurrences are normal, even in
 * correct programs.
 */
export const thresholds = { idle: 2e9, prepared: 5e9, observedCycle: 0.3e9, inferredCycle: 2e9 } as const;

/** Postgres's `deadlock_detected` and its MariaDB equivalent. */
const deadlockErrors: ReadonlySet<string | undefined> = new Set(['40P01', deadlockError]);

export class BlockingWarnings {
  readonly #warn: (finding: Finding) => void;
  #reported: ReadonlySet<string> = new Set();
  #deadlocked: readonly WaitEdge[] = [];

  constructor(warn: (finding: Finding) => void) {
    this.#warn = warn;
  }

  /** @param isFinal whether this is the last check of the inspection */
  check(snapshot: Snapshot, isFinal = false): void {
    const { time: now, clients } = snapshot;
    const isAbandoned = isFinal && clients.length > 0 && clients.every(({ connections }) => connections === 0);
    // Ignore records from disconnected servers, because those locks and transactions may have ended already.
    const stale = new Set(snapshot.servers.filter(({ state }) => state === 'reconnecting').map(({ id }) => id));
    const transactions = snapshot.transactions.filter(({ server }) => !stale.has(server));
    const edges = waitEdges({ transactions, locks: snapshot.locks.filter(({ server }) => !stale.has(server)) });
    const current = new Set<string>();
    const found = (key: string, finding: () => Finding): void => {
      current.add(key);
      if (!this.#reported.has(key)) this.#warn(finding());
    };

    const cycles = waitCycles(edges);
    const deadlocks = cycles.filter((cycle) => hasLasted(cycle, now));
    for (const cycle of deadlocks) {
      const key = cycle.map(({ resource }) => `${resource.id} ${resource.actor.since}`).sort();
      found(key.join(), () => deadlock(cycle, now));
    }
    this.#deadlocked = deadlocks.flat();

    // A deadlock explains why a transaction is idle, unless the link between the two is only a guess.
    const isExplained = ({ resource, to }: WaitEdge): boolean => isSameTask(resource.actor, to.actor) === true;
    const inCycle = new Set(
      cycles
        .flat()
        .filter(isExplained)
        .map(({ resource }) => resource.actor),
    );
    const isLongIdle = (one: TransactionRecord): boolean =>
      one.state === 'idle-in-transaction' && now - one.stateSince >= thresholds.idle && !inCycle.has(one);
    const ambiguous = [...Map.groupBy(edges.filter(isCandidate), ({ from }) => from).values()].filter(
      (own) => new Set(own.map(({ resource }) => resource)).size > 1,
    );
    const isAmbiguous = new Set(ambiguous.flat());
    // Warn about several candidates together, and only if the blocker is idle whichever of them it is.
    for (const own of Map.groupBy(ambiguous, ([first]) => first?.resource).values()) {
      const candidates = [
        ...new Set(own.flat().flatMap(({ resource }) => (resource.role === 'transaction' ? resource.actor : []))),
      ];
      const key = `candidates ${candidates[0]?.id} ${candidates[0]?.since}`;
      if (candidates.every(isLongIdle)) found(key, () => idleCandidates(candidates, own.flat(), now));
    }
    for (const transaction of transactions) {
      const { id, state, server, session } = transaction;
      const age = now - transaction.stateSince;
      const key = `${id} ${transaction.since}`;
      const isInDoubt = state === 'prepared' && (age >= thresholds.prepared || isAbandoned || this.#reported.has(key));
      const isIdle = isLongIdle(transaction);
      if (!isInDoubt && !isIdle) continue;
      const blocked = edges.filter(
        ({ resource }) =>
          resource.actor === transaction ||
          (isIdle && serverOf(resource) === server && resource.actor.session === session),
      );
      if (isInDoubt) found(key, () => preparedInDoubt(transaction, blocked, now, isAbandoned));
      const own = blocked.filter((edge) => !isAmbiguous.has(edge));
      if (isIdle && own.length > 0) found(key, () => idleBlocker(transaction, own, now));
    }
    this.#reported = current;
  }

  /** Reports a deadlock that the server resolved before the samples showed it. */
  reply(command: Command, reply: Reply): void {
    if (!deadlockErrors.has(reply.error?.code)) return;
    const { server, session } = command.connection;
    const isKnown = this.#deadlocked.some(({ from }) => serverOf(from) === server && from.actor.session === session);
    if (!isKnown) this.#warn(deadlockVictim(command, reply));
  }
}

function hasLasted(cycle: readonly WaitEdge[], now: number): boolean {
  const formed = Math.max(...cycle.flatMap(({ from, resource }) => [stateSince(from), stateSince(resource)]));
  return now - formed >= (cycle.some(({ inferred }) => inferred) ? thresholds.inferredCycle : thresholds.observedCycle);
}
