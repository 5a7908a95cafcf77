/** What the release snapshots contain but was removed on purpose. Each removal needs a step in docs/upgrading.md. */

/** The aliases and the deprecated internals. */
const checkerExports = `
  Acquisition Anomaly Asked Bounds BranchWord Conservation EffectIn Explanation Fate FaultAt Found Grant GroupedIndex
  Handover IntervalIndex Judgement Left LockCost Miscount Open OpenIn Patience Place Point QueueNode Recovery Stale
  Stretch Successor Taken UnknownGrant Version Vote Wait Wanted WantedIn Window Woken acquisitionsOf activeFaults
  anomaliesOf answered asOneServer askedOf blame cachedIndex checkConservation checkRecovery childrenOf commandName
  commandOf commandPhrase disturbancesByProcess disturbancesOf effectsOf exclusionSentence explainAnswer
  explainEarlyEntry explainExclusion explainLapse explainOldSession explainRemoval explainStale fatesOf fenceOfTurn
  findMiscount findRemoval findStale findUnknownGrants groupName handoversOf hearing idOf inTurn indexByGroup
  indexStates isOfOldSession isSelfWait isWrite judgeAtomicity judgeBlocked judgeBrokenOff judgeComeback
  judgeConservation judgeCost judgeExactlyOnce judgeExclusion judgeHerd judgeIsolation judgeKept judgeKeyOrder
  judgeLease judgeLock judgeLockUnderFaults judgeOrder judgeOrphan judgePoison judgeQuorum judgeQuorumUnderFaults
  judgeRecovery judgeRefusal judgeSelfWait judgeSessionEnd judgeStopped judgeStranded judgeUnfinished judgeValidity
  judgeVotes judgeWrites keyOf lastAnswerOf lastCommandOf latestEffect leftOpen lineOf listing lockCost longestPeace
  memoized nameOf names operationBehind operationOf operationsByProcess orderKept parentOf placesOf quantile queueOf
  quorumOf selfWaitViolation statesByService takenBy versionsOf waitsOf wasFrozen wasRefused withGrantedLeases
  withMakers`;

const removedNames = new Set([
  ...checkerExports
    .trim()
    .split(/\s+/)
    .map((name) => `export ./checkers ${name}`),
  'export ./patterns/message-inbox Fate',
  'export ./patterns/reliable-message Ask',
]);

/** Returns whether a public name or a JSON field was removed. */
export function isRemoved(name: string): boolean {
  return removedNames.has(name) || name.startsWith('export ./patterns/index') || name.startsWith('.playbacks.');
}

/** Returns where a workspace's file is after the migration, or undefined for an unchanged forwarding starter. */
export function migratedPath(file: string, content: string): string | undefined {
  return /^\S+ dlab starter /.test(content) ? undefined : file.replace(/^distributed-lab\//, '.distributed-lab/');
}
