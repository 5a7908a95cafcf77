/** The exports of `distributed-lab/checkers`. A published name is never changed or removed. */

export { type Operation, type Operations, operationsOf, statesOf } from '../../common/run-model/operations.ts';
export { type Change, changesOf, lastStates } from '../../common/run-model/row-changes.ts';
export type { CheckResult, CheckResult as Judgement } from '../../engine/checkers/core/check-result.ts';
export { allOf, inSequence, inSequence as inTurn } from '../../engine/checkers/core/combine-checks.ts';
export {
  checkInterruptedRun,
  checkInterruptedRun as judgeBrokenOff,
} from '../../engine/checkers/core/interrupted-run.ts';
export { byLeader } from '../../engine/checkers/core/leader-view.ts';
export {
  checkExclusion,
  checkExclusion as judgeExclusion,
} from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
export { type Turn, type TurnsOf, turnsAtOneServer } from '../../engine/checkers/locks/fencing/lock-turns.ts';
export {
  checkWrites,
  checkWrites as judgeWrites,
  type WritesOptions,
} from '../../engine/checkers/locks/fencing/stale-writes.ts';
export type { Store } from '../../engine/checkers/locks/fencing/store-writes.ts';
export { checkLock, checkLock as judgeLock } from '../../engine/checkers/locks/granted-and-released.ts';
export {
  checkCrashRecovery,
  checkCrashRecovery as judgeRecovery,
  type RecoveryOptions,
} from '../../engine/checkers/locks/leases/crash-recovery.ts';
export {
  checkLeaseValidity,
  checkLeaseValidity as judgeValidity,
} from '../../engine/checkers/locks/leases/overstated-lease.ts';
export {
  checkLockUnderFaults,
  checkLockUnderFaults as judgeLockUnderFaults,
  type WaitLimits,
  type WaitLimits as Patience,
} from '../../engine/checkers/locks/lock-under-faults.ts';
export {
  analyzeHolds as checkMutualExclusion,
  type Exclusion,
  type Hold,
  type Overlap,
} from '../../engine/checkers/locks/model/hold-intervals.ts';
export {
  checkDelayedRestart,
  checkDelayedRestart as judgeComeback,
} from '../../engine/checkers/locks/quorum/delayed-restart.ts';
export { checkFailFast, checkFailFast as judgeRefusal } from '../../engine/checkers/locks/quorum/fail-fast.ts';
export {
  checkLeftoverVotes,
  checkLeftoverVotes as judgeVotes,
} from '../../engine/checkers/locks/quorum/leftover-votes.ts';
export {
  checkQuorum,
  checkQuorum as judgeQuorum,
  checkQuorumUnderFaults,
  checkQuorumUnderFaults as judgeQuorumUnderFaults,
} from '../../engine/checkers/locks/quorum/majority-granted.ts';
export {
  checkKeptAfterReconnect,
  checkKeptAfterReconnect as judgeKept,
} from '../../engine/checkers/locks/sessions/kept-after-reconnect.ts';
export { checkOrphanNode, checkOrphanNode as judgeOrphan } from '../../engine/checkers/locks/sessions/orphan-znode.ts';
export {
  checkSessionExpiry,
  checkSessionExpiry as judgeSessionEnd,
  type SessionEndOptions,
} from '../../engine/checkers/locks/sessions/released-on-expiry.ts';
export {
  checkStoppedBeforeExpiry,
  checkStoppedBeforeExpiry as judgeStopped,
} from '../../engine/checkers/locks/sessions/stopped-before-expiry.ts';
export { checkFifoOrder, checkFifoOrder as judgeOrder } from '../../engine/checkers/locks/waiting/fifo-order.ts';
export { checkLiveness, checkLiveness as judgeStranded } from '../../engine/checkers/locks/waiting/liveness.ts';
export {
  type CostOptions,
  checkPollingCost,
  checkPollingCost as judgeCost,
} from '../../engine/checkers/locks/waiting/polling-cost.ts';
export {
  checkThunderingHerd,
  checkThunderingHerd as judgeHerd,
  type HerdOptions,
} from '../../engine/checkers/locks/waiting/thundering-herd.ts';
export {
  checkSelfWait,
  checkSelfWait as judgeSelfWait,
} from '../../engine/checkers/locks/waiting/waiting-for-own-lock.ts';
export {
  checkExactlyOnce,
  checkExactlyOnce as judgeExactlyOnce,
  type ExactlyOnceOptions,
} from '../../engine/checkers/messaging/exactly-once.ts';
export {
  acknowledged,
  acknowledged as answered,
  committed,
  type Effect,
  type EffectReader,
  type EffectReader as EffectIn,
  type ExpectationReader,
  type ExpectationReader as WantedIn,
  type ExpectedEffect,
  type ExpectedEffect as Wanted,
} from '../../engine/checkers/messaging/message-effects.ts';
export { checkKeyOrder, checkKeyOrder as judgeKeyOrder } from '../../engine/checkers/messaging/per-key-order.ts';
export {
  checkPoisonMessage,
  checkPoisonMessage as judgePoison,
  type PoisonOptions,
} from '../../engine/checkers/messaging/poison-message.ts';
export {
  type BranchState,
  type BranchState as BranchWord,
  checkAtomicity,
  checkAtomicity as judgeAtomicity,
  type Transactions,
} from '../../engine/checkers/transactions/atomicity.ts';
export {
  checkBlockedByPrepared,
  checkBlockedByPrepared as judgeBlocked,
} from '../../engine/checkers/transactions/blocked-by-prepared.ts';
export {
  checkMoneyConserved,
  checkMoneyConserved as judgeConservation,
  type Money,
} from '../../engine/checkers/transactions/money-conservation.ts';
export {
  checkIsolation,
  checkIsolation as judgeIsolation,
  type Isolation,
  type IsolationOptions,
  type SagaStep,
} from '../../engine/checkers/transactions/saga-isolation.ts';
export {
  checkUnfinished,
  checkUnfinished as judgeUnfinished,
  type OpenItem,
  type OpenItem as Open,
  type OpenItemReader,
  type OpenItemReader as OpenIn,
} from '../../engine/checkers/transactions/unfinished-work.ts';
// biome-ignore lint/performance/noReExportAll: that module is an explicit list too
export * from './deprecated-checkers.ts';
