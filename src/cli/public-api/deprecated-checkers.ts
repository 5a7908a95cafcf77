/** Internals that were published by accident. scripts/generate/npm-library.ts marks each one as deprecated in the built package. */

export {
  faultIntervalsOf as disturbancesOf,
  type Interval as Stretch,
  type Interval as Window,
  longestFaultFree as longestPeace,
} from '../../common/run-model/fault-intervals.ts';
export {
  activeFaults,
  type FaultAt,
  faultsByProcess as disturbancesByProcess,
  indexStates,
  operationsByProcess,
  statesByService,
} from '../../common/run-model/history-indexes.ts';
export {
  type Bounds,
  type GroupedIndex,
  IntervalIndex,
  indexByGroup,
  memoized,
} from '../../common/run-model/interval-index.ts';
export {
  cachedIndex,
  childrenOf,
  isWrite,
  keyOf,
  lastCommandOf,
  latestEffect,
  lineOf,
  mentionsTransaction as names,
  parentOf,
  wasFrozen,
  wasRefused,
} from '../../common/run-model/operations.ts';
export { commandOf, operationOf, rowId as idOf } from '../../common/run-model/row-changes.ts';
export { formatList as listing } from '../../common/text/formatting.ts';
export { commandName, commandPhrase } from '../../common/verdicts/display-names.ts';
export {
  blame,
  type Explanation,
  type OperationLine as Place,
  sourceLinesOf as placesOf,
} from '../../engine/checkers/core/blame.ts';
export { explainResponse as explainAnswer } from '../../engine/checkers/core/explain-response.ts';
export { explainRemoval, findRemoval } from '../../engine/checkers/locks/exclusion/explain-key-removal.ts';
export { explainExclusion } from '../../engine/checkers/locks/exclusion/explain-overlap.ts';
export { explainEarlyEntry, explainOldSession } from '../../engine/checkers/locks/exclusion/explain-queue-jump.ts';
export { exclusionSentence } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
export { describeOrderedWrites as orderKept } from '../../engine/checkers/locks/fencing/describe-ordered-writes.ts';
export { explainMissedRenewal as explainLapse } from '../../engine/checkers/locks/fencing/explain-missed-renewal.ts';
export { explainStale, fenceOfTurn } from '../../engine/checkers/locks/fencing/explain-stale-write.ts';
export {
  type AcceptedWrite as Taken,
  acceptedWrites as takenBy,
  findStale,
  type RequestedWrite as Asked,
  requestedWrites as askedOf,
  type StaleWrite as Stale,
} from '../../engine/checkers/locks/fencing/store-writes.ts';
export {
  findRecovery as checkRecovery,
  type Recovery,
  type Successor,
} from '../../engine/checkers/locks/leases/crash-recovery.ts';
export { checkMissingLease as judgeLease } from '../../engine/checkers/locks/leases/missing-lease.ts';
export { type Handover, handoversOf, type Woken } from '../../engine/checkers/locks/model/handovers.ts';
export { withInferredOwners as withMakers } from '../../engine/checkers/locks/model/infer-owners.ts';
export {
  type Acquisition,
  acquisitionsOf,
  type Grant,
  isOfOldSession,
  lastResponseOf as lastAnswerOf,
  maxGrantLag as hearing,
  withGrantedLeases,
} from '../../engine/checkers/locks/model/server-grants.ts';
export { type QueueNode, queueOf, shortNodeName as nameOf } from '../../engine/checkers/locks/model/znode-queue.ts';
export { asOneServer, groupName, quorumOf, type Vote } from '../../engine/checkers/locks/quorum/majority-view.ts';
export { type LockCost, lockCost, quantile } from '../../engine/checkers/locks/waiting/polling-cost.ts';
export {
  findUnknownGrants,
  isSelfWait,
  selfWaitViolation,
  type UnknownGrant,
} from '../../engine/checkers/locks/waiting/waiting-for-own-lock.ts';
export { findMiscount, type Miscount } from '../../engine/checkers/messaging/exactly-once.ts';
export {
  confirmingOperation as operationBehind,
  effectsOf,
  type ObservedEffect as Found,
} from '../../engine/checkers/messaging/message-effects.ts';
export {
  type TransactionOutcome as Fate,
  transactionOutcomes as fatesOf,
} from '../../engine/checkers/transactions/atomicity.ts';
export {
  type CommitTotal as Point,
  type Conservation,
  trackTotals as checkConservation,
} from '../../engine/checkers/transactions/money-conservation.ts';
export { type Wait, waitsOf } from '../../engine/checkers/transactions/row-lock-waits.ts';
export {
  type Anomaly,
  anomaliesOf,
  type Version,
  versionsOf,
} from '../../engine/checkers/transactions/saga-isolation.ts';
export {
  findUnfinished as leftOpen,
  type UnfinishedItem as Left,
} from '../../engine/checkers/transactions/unfinished-work.ts';
