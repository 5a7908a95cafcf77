/** The exports of `distributed-lab/checkers`. docs/reference/package.md describes each one. */

export { type Operation, type Operations, operationsOf, statesOf } from '../../common/run-model/operations.ts';
export { type Change, changesOf, lastStates } from '../../common/run-model/row-changes.ts';
export type { CheckResult } from '../../engine/checkers/core/check-result.ts';
export { allOf, inSequence } from '../../engine/checkers/core/combine-checks.ts';
export { checkInterruptedRun } from '../../engine/checkers/core/interrupted-run.ts';
export { byLeader } from '../../engine/checkers/core/leader-view.ts';
export { checkExclusion } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
export { type Turn, type TurnsOf, turnsAtOneServer } from '../../engine/checkers/locks/fencing/lock-turns.ts';
export { checkWrites, type WritesOptions } from '../../engine/checkers/locks/fencing/stale-writes.ts';
export type { Store } from '../../engine/checkers/locks/fencing/store-writes.ts';
export { checkLock } from '../../engine/checkers/locks/granted-and-released.ts';
export { checkCrashRecovery, type RecoveryOptions } from '../../engine/checkers/locks/leases/crash-recovery.ts';
export { checkLeaseValidity } from '../../engine/checkers/locks/leases/overstated-lease.ts';
export { checkLockUnderFaults, type WaitLimits } from '../../engine/checkers/locks/lock-under-faults.ts';
export {
  analyzeHolds as checkMutualExclusion,
  type Exclusion,
  type Hold,
  type Overlap,
} from '../../engine/checkers/locks/model/hold-intervals.ts';
export { checkDelayedRestart } from '../../engine/checkers/locks/quorum/delayed-restart.ts';
export { checkFailFast } from '../../engine/checkers/locks/quorum/fail-fast.ts';
export { checkLeftoverVotes } from '../../engine/checkers/locks/quorum/leftover-votes.ts';
export { checkQuorum, checkQuorumUnderFaults } from '../../engine/checkers/locks/quorum/majority-granted.ts';
export { checkKeptAfterReconnect } from '../../engine/checkers/locks/sessions/kept-after-reconnect.ts';
export { checkOrphanNode } from '../../engine/checkers/locks/sessions/orphan-znode.ts';
export { checkSessionExpiry, type SessionEndOptions } from '../../engine/checkers/locks/sessions/released-on-expiry.ts';
export { checkStoppedBeforeExpiry } from '../../engine/checkers/locks/sessions/stopped-before-expiry.ts';
export { checkFifoOrder } from '../../engine/checkers/locks/waiting/fifo-order.ts';
export { checkLiveness } from '../../engine/checkers/locks/waiting/liveness.ts';
export { type CostOptions, checkPollingCost } from '../../engine/checkers/locks/waiting/polling-cost.ts';
export { checkThunderingHerd, type HerdOptions } from '../../engine/checkers/locks/waiting/thundering-herd.ts';
export { checkSelfWait } from '../../engine/checkers/locks/waiting/waiting-for-own-lock.ts';
export { checkExactlyOnce, type ExactlyOnceOptions } from '../../engine/checkers/messaging/exactly-once.ts';
export {
  acknowledged,
  committed,
  type Effect,
  type EffectReader,
  type ExpectationReader,
  type ExpectedEffect,
} from '../../engine/checkers/messaging/message-effects.ts';
export { checkKeyOrder } from '../../engine/checkers/messaging/per-key-order.ts';
export { checkPoisonMessage, type PoisonOptions } from '../../engine/checkers/messaging/poison-message.ts';
export { type BranchState, checkAtomicity, type Transactions } from '../../engine/checkers/transactions/atomicity.ts';
export { checkBlockedByPrepared } from '../../engine/checkers/transactions/blocked-by-prepared.ts';
export { checkMoneyConserved, type Money } from '../../engine/checkers/transactions/money-conservation.ts';
export {
  checkIsolation,
  type Isolation,
  type IsolationOptions,
  type SagaStep,
} from '../../engine/checkers/transactions/saga-isolation.ts';
export {
  checkUnfinished,
  type OpenItem,
  type OpenItemReader,
} from '../../engine/checkers/transactions/unfinished-work.ts';
