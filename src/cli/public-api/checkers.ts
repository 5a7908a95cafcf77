/** The exports of `distributed-lab/checkers`. A published name is never changed or removed. */

export { type Operation, type Operations, operationsOf, statesOf } from '../../common/run-model/operations.ts';
export { type Change, changesOf, lastStates } from '../../common/run-model/row-changes.ts';
export type { CheckResult as Judgement } from '../../engine/checkers/core/check-result.ts';
export { allOf, inSequence as inTurn } from '../../engine/checkers/core/combine-checks.ts';
export { checkInterruptedRun as judgeBrokenOff } from '../../engine/checkers/core/interrupted-run.ts';
export { byLeader } from '../../engine/checkers/core/leader-view.ts';
export { checkExclusion as judgeExclusion } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
export { type Turn, type TurnsOf, turnsAtOneServer } from '../../engine/checkers/locks/fencing/lock-turns.ts';
export { checkWrites as judgeWrites, type WritesOptions } from '../../engine/checkers/locks/fencing/stale-writes.ts';
export type { Store } from '../../engine/checkers/locks/fencing/store-writes.ts';
export { checkLock as judgeLock } from '../../engine/checkers/locks/granted-and-released.ts';
export {
  checkCrashRecovery as judgeRecovery,
  type RecoveryOptions,
} from '../../engine/checkers/locks/leases/crash-recovery.ts';
export { checkLeaseValidity as judgeValidity } from '../../engine/checkers/locks/leases/overstated-lease.ts';
export {
  checkLockUnderFaults as judgeLockUnderFaults,
  type WaitLimits as Patience,
} from '../../engine/checkers/locks/lock-under-faults.ts';
export {
  analyzeHolds as checkMutualExclusion,
  type Exclusion,
  type Hold,
  type Overlap,
} from '../../engine/checkers/locks/model/hold-intervals.ts';
export { checkDelayedRestart as judgeComeback } from '../../engine/checkers/locks/quorum/delayed-restart.ts';
export { checkFailFast as judgeRefusal } from '../../engine/checkers/locks/quorum/fail-fast.ts';
export { checkLeftoverVotes as judgeVotes } from '../../engine/checkers/locks/quorum/leftover-votes.ts';
export {
  checkQuorum as judgeQuorum,
  checkQuorumUnderFaults as judgeQuorumUnderFaults,
} from '../../engine/checkers/locks/quorum/majority-granted.ts';
export { checkKeptAfterReconnect as judgeKept } from '../../engine/checkers/locks/sessions/kept-after-reconnect.ts';
export { checkOrphanNode as judgeOrphan } from '../../engine/checkers/locks/sessions/orphan-znode.ts';
export {
  checkSessionExpiry as judgeSessionEnd,
  type SessionEndOptions,
} from '../../engine/checkers/locks/sessions/released-on-expiry.ts';
export { checkStoppedBeforeExpiry as judgeStopped } from '../../engine/checkers/locks/sessions/stopped-before-expiry.ts';
export { checkFifoOrder as judgeOrder } from '../../engine/checkers/locks/waiting/fifo-order.ts';
export { checkLiveness as judgeStranded } from '../../engine/checkers/locks/waiting/liveness.ts';
export { type CostOptions, checkPollingCost as judgeCost } from '../../engine/checkers/locks/waiting/polling-cost.ts';
export {
  checkThunderingHerd as judgeHerd,
  type HerdOptions,
} from '../../engine/checkers/locks/waiting/thundering-herd.ts';
export { checkSelfWait as judgeSelfWait } from '../../engine/checkers/locks/waiting/waiting-for-own-lock.ts';
export {
  checkExactlyOnce as judgeExactlyOnce,
  type ExactlyOnceOptions,
} from '../../engine/checkers/messaging/exactly-once.ts';
export {
  acknowledged as answered,
  committed,
  type Effect,
  type EffectReader as EffectIn,
  type ExpectationReader as WantedIn,
  type ExpectedEffect as Wanted,
} from '../../engine/checkers/messaging/message-effects.ts';
export { checkKeyOrder as judgeKeyOrder } from '../../engine/checkers/messaging/per-key-order.ts';
export {
  checkPoisonMessage as judgePoison,
  type PoisonOptions,
} from '../../engine/checkers/messaging/poison-message.ts';
export {
  type BranchState as BranchWord,
  checkAtomicity as judgeAtomicity,
  type Transactions,
} from '../../engine/checkers/transactions/atomicity.ts';
export { checkBlockedByPrepared as judgeBlocked } from '../../engine/checkers/transactions/blocked-by-prepared.ts';
export {
  checkMoneyConserved as judgeConservation,
  type Money,
} from '../../engine/checkers/transactions/money-conservation.ts';
export {
  checkIsolation as judgeIsolation,
  type Isolation,
  type IsolationOptions,
  type SagaStep,
} from '../../engine/checkers/transactions/saga-isolation.ts';
export {
  checkUnfinished as judgeUnfinished,
  type OpenItem as Open,
  type OpenItemReader as OpenIn,
} from '../../engine/checkers/transactions/unfinished-work.ts';
// biome-ignore lint/performance/noReExportAll: that module is an explicit list too
export * from './deprecated-checkers.ts';
