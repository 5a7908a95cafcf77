/** Internals that were published by accident. scripts/library.ts marks each one as deprecated in the built package. */

export { commandOf, idOf, operationOf } from '../checkers/changes.ts';
export { disturbancesOf, longestPeace, type Stretch, type Stretch as Window } from '../checkers/disturbance.ts';
export { effectsOf, type Found, operationBehind } from '../checkers/effects.ts';
export { explainAnswer } from '../checkers/explain-answer.ts';
export { explainExclusion } from '../checkers/explain-exclusion.ts';
export { explainLapse } from '../checkers/explain-lapse.ts';
export { explainEarlyEntry, explainOldSession } from '../checkers/explain-queue.ts';
export { explainStale, fenceOfTurn } from '../checkers/explain-stale.ts';
export { blame, type Explanation, type Place, placesOf } from '../checkers/explanation.ts';
export {
  type Acquisition,
  acquisitionsOf,
  type Grant,
  hearing,
  isOfOldSession,
  lastAnswerOf,
  withGrantedLeases,
} from '../checkers/grants.ts';
export { type Handover, handoversOf, type Woken } from '../checkers/handovers.ts';
export {
  activeFaults,
  disturbancesByProcess,
  type FaultAt,
  indexStates,
  operationsByProcess,
  statesByService,
} from '../checkers/history-indexes.ts';
export { type Bounds, type GroupedIndex, IntervalIndex, indexByGroup, memoized } from '../checkers/interval-index.ts';
export { type Fate, fatesOf } from '../checkers/judge-atomicity.ts';
export { type Conservation, checkConservation, type Point } from '../checkers/judge-conservation.ts';
export { type LockCost, lockCost, quantile } from '../checkers/judge-cost.ts';
export { findMiscount, type Miscount } from '../checkers/judge-exactly-once.ts';
export { exclusionSentence } from '../checkers/judge-exclusion.ts';
export { type Anomaly, anomaliesOf, type Version, versionsOf } from '../checkers/judge-isolation.ts';
export { judgeLease } from '../checkers/judge-lease.ts';
export { checkRecovery, type Recovery, type Successor } from '../checkers/judge-recovery.ts';
export { findUnknownGrants, isSelfWait, selfWaitViolation, type UnknownGrant } from '../checkers/judge-self-wait.ts';
export { type Left, leftOpen } from '../checkers/judge-unfinished.ts';
export { withMakers } from '../checkers/makers.ts';
export {
  cachedIndex,
  childrenOf,
  isWrite,
  keyOf,
  lastCommandOf,
  latestEffect,
  lineOf,
  names,
  parentOf,
  wasFrozen,
  wasRefused,
} from '../checkers/operations.ts';
export { nameOf, type QueueNode, queueOf } from '../checkers/queue.ts';
export { asOneServer, groupName, quorumOf, type Vote } from '../checkers/quorum.ts';
export { explainRemoval, findRemoval } from '../checkers/removal.ts';
export { commandName, commandPhrase, listing } from '../checkers/sentences.ts';
export { type Asked, askedOf, findStale, type Stale, type Taken, takenBy } from '../checkers/store-writes.ts';
export { type Wait, waitsOf } from '../checkers/waits.ts';
export { orderKept } from '../checkers/write-sentences.ts';
