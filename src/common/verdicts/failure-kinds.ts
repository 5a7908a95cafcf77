/** Classifies failures by how much a single run proves. Every violation name must be listed here. */
import type { Verdict } from '../protocol/history.ts';

export const failureKinds = {
  /** Irreversible damage that no delay can excuse. */
  safety: [
    'approval-reversed',
    'blocked-message-dropped',
    'charged-too-early',
    'dirty-read',
    'duplicate-effect',
    'mixed-reads',
    'non-repeatable-read',
    'phantom-read',
    'reservation-overdrawn',
    'reused-key-accepted',
    'stale-cache',
    'write-skew',
  ],
  /** Irreversible damage that correct code can also suffer if a process stalls until its lease or session expires. */
  exclusion: ['held-by-two', 'overtaken', 'stale-read', 'stale-write'],
  /** The code's commands, results or resource use break a rule, whatever the timing. */
  conduct: [
    'answer-not-repeated',
    'call-for-each-line',
    'change-touches-others',
    'failed-as-a-whole',
    'flooded',
    'insert-conflict',
    'invalid-result',
    'left-by-recovery',
    'lock-without-lease',
    'lost-update',
    'made-up-answer',
    'message-overtaken',
    'out-of-memory',
    'oversold',
    'parked-early',
    'permission-denied',
    'poison-overtaken',
    'read-without-majority',
    'shipped-after-refund',
    'unconfirmed-effect',
    'wrong-amount',
    'wrong-line',
    'wrong-number-of-lines',
  ],
  /** Inferred from the final state, which retries or recovery could still have changed. */
  'final-state': [
    'false-refusal',
    'false-success',
    'forbidden-warning',
    'half-done',
    'invariant-violated',
    'last-change-lost',
    'left-open',
    'missing-effect',
    'money-from-nowhere',
    'money-lost',
    'never-succeeded',
    'not-serializable',
    'order-forgotten',
    'poison-blocks-others',
    'poison-dropped',
    'services-disagree',
    'stock-miscounted',
    'uncommitted-price',
    'wrong-balance',
    'wrong-final-state',
  ],
  /** A missed deadline, a lack of progress, a refusal or an error. A slow machine can cause any of these. */
  timing: [
    'blocked-by-prepared',
    'cache-stampede',
    'delayed-restart',
    'ended-early',
    'ended-too-soon',
    'gave-up-its-lock',
    'held-and-wrote-nothing',
    'hung',
    'lease-overstated',
    'lock-leaked',
    'lost-while-working',
    'needless-refusal',
    'never-gives-up',
    'never-granted',
    'never-recovered',
    'no-backoff',
    'not-cached',
    'not-released',
    'orphan-node',
    'polling',
    'recovered-late',
    'recovery-waits',
    'refused-its-own',
    'refused-late',
    'release-without-end',
    'released-what-was-lost',
    'report-failed',
    'taken-before-lease-end',
    'threw',
    'thundering-herd',
    'votes-left-by-refusal',
    'votes-left-by-release',
    'waited-for-itself',
    'waited-in-vain',
    'without-majority',
    'worked-while-suspended',
    'worked-without-lock',
    'write-without-end',
    'wrong-lease',
  ],
} as const;
export type FailureKind = keyof typeof failureKinds;

const kindsByName = new Map<string | undefined, FailureKind>(
  Object.entries(failureKinds).flatMap(([kind, names]) => names.map((name) => [name, kind as FailureKind] as const)),
);

/** Returns undefined for a name from a custom checker. Such a violation counts unless the machine was busy. */
export function kindOf({ name, reason }: Pick<Verdict, 'name' | 'reason'>): FailureKind | undefined {
  return kindsByName.get(reason ?? name);
}

/** Returns whether a failure counts even if no replay reproduces it. */
export function isProven(failure: Pick<Verdict, 'name' | 'reason' | 'busy'>): boolean {
  return !failure.busy && kindOf(failure) !== 'timing';
}

/**
 * Returns whether replays confirm a failure that is not {@link isProven proven}. Sustained load can make correct code
 * fail more than once, so replays on a busy machine count only if every one of them failed.
 * @param failures the replays that failed
 * @param runs the number of replays
 */
export function isConfirmed(failures: readonly Pick<Verdict, 'busy'>[], runs: number): boolean {
  return failures.some(({ busy }) => !busy) || (runs >= 2 && failures.length === runs);
}
