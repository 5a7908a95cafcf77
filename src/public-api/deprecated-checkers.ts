/** Internals that were published by accident. scripts/generate/npm-library.ts marks each one as deprecated in the built package. */

export {
  blame,
  type Explanation,
  type OperationLine as Place,
  sourceLinesOf as placesOf,
} from '../checkers/core/blame.ts';
export { explainResponse as explainAnswer } from '../checkers/core/explain-response.ts';
export {
  faultIntervalsOf as disturbancesOf,
  type Interval as Stretch,
  type Interval as Window,
  longestFaultFree as longestPeace,
} from '../checkers/core/fault-intervals.ts';
export {
  activeFaults,
  type FaultAt,
  faultsByProcess as disturbancesByProcess,
  indexStates,
  operationsByProcess,
  statesByService,
} from '../checkers/core/history-indexes.ts';
export {
  type Bounds,
  type GroupedIndex,
  IntervalIndex,
  indexByGroup,
  memoized,
} from '../checkers/core/interval-index.ts';
export { commandName, commandPhrase, formatList as listing } from '../checkers/core/message-formatting.ts';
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
} from '../checkers/core/operations.ts';
export { commandOf, operationOf, rowId as idOf } from '../checkers/core/row-changes.ts';
export { explainRemoval, findRemoval } from '../checkers/locks/exclusion/explain-key-removal.ts';
export { explainExclusion } from '../checkers/locks/exclusion/explain-overlap.ts';
export { explainEarlyEntry, explainOldSession } from '../checkers/locks/exclusion/explain-queue-jump.ts';
export { exclusionSentence } from '../checkers/locks/exclusion/mutual-exclusion.ts';
export { describeOrderedWrites as orderKept } from '../checkers/locks/fencing/describe-ordered-writes.ts';
export { explainMissedRenewal as explainLapse } from '../checkers/locks/fencing/explain-missed-renewal.ts';
export { explainStale, fenceOfTurn } from '../checkers/locks/fencing/explain-stale-write.ts';
export {
  type AcceptedWrite as Taken,
  acceptedWrites as takenBy,
  findStale,
  type RequestedWrite as Asked,
  requestedWrites as askedOf,
  type StaleWrite as Stale,
} from '../checkers/locks/fencing/store-writes.ts';
export {
  findRecovery as checkRecovery,
  type Recovery,
  type Successor,
} from '../checkers/locks/leases/crash-recovery.ts';
export { checkMissingLease as judgeLease } from '../checkers/locks/leases/missing-lease.ts';
export { type Handover, handoversOf, type Woken } from '../checkers/locks/model/handovers.ts';
export { withInferredOwners as withMakers } from '../checkers/locks/model/infer-owners.ts';
export {
  type Acquisition,
  acquisitionsOf,
  type Grant,
  isOfOldSession,
  lastResponseOf as lastAnswerOf,
  maxGrantLag as hearing,
  withGrantedLeases,
} from '../checkers/locks/model/server-grants.ts';
export { type QueueNode, queueOf, shortNodeName as nameOf } from '../checkers/locks/model/znode-queue.ts';
export { asOneServer, groupName, quorumOf, type Vote } from '../checkers/locks/quorum/majority-view.ts';
export { type LockCost, lockCost, quantile } from '../checkers/locks/waiting/polling-cost.ts';
export {
  findUnknownGrants,
  isSelfWait,
  selfWaitViolation,
  type UnknownGrant,
} from '../checkers/locks/waiting/waiting-for-own-lock.ts';
export { findMiscount, type Miscount } from '../checkers/messaging/exactly-once.ts';
export {
  confirmingOperation as operationBehind,
  effectsOf,
  type ObservedEffect as Found,
} from '../checkers/messaging/message-effects.ts';
export { type TransactionOutcome as Fate, transactionOutcomes as fatesOf } from '../checkers/transactions/atomicity.ts';
export {
  type CommitTotal as Point,
  type Conservation,
  trackTotals as checkConservation,
} from '../checkers/transactions/money-conservation.ts';
export { type Wait, waitsOf } from '../checkers/transactions/row-lock-waits.ts';
export { type Anomaly, anomaliesOf, type Version, versionsOf } from '../checkers/transactions/saga-isolation.ts';
export { findUnfinished as leftOpen, type UnfinishedItem as Left } from '../checkers/transactions/unfinished-work.ts';
