/** What a search hands to the report, as plain data. */

import type { AppSearchResult } from '../../common/protocol/app/results.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import type { PointResult } from '../../common/protocol/injection-results.ts';
import type { Text } from '../../common/text/text.ts';
import type { Replays } from '../../common/verdicts/diagnosis.ts';
import type { RecordedRun, RecordedStep } from '../run/record/recorded-run.ts';

/** A run, with the results of the experiments that explain it. */
export interface RunEvidence {
  readonly run: RecordedRun;
  /** The run without faults that starts with the same request. It can be `run` itself. */
  readonly model: RecordedRun | undefined;
  readonly race: RaceWindow | undefined;
  readonly replays: Replays;
  /** Set if the same pauses did no harm on one instance. */
  readonly needsTwoInstances?: boolean | undefined;
}

/** The evidence that a race begins at a read. */
export interface RaceWindow<S = RecordedStep> {
  /** The read, in the run that the finding describes. */
  readonly read: S;
  /** The request's commands from that read on, in a run that paused after it and failed. */
  readonly failed: readonly S[];
  /** The same for a run that paused before the read and passed. Undefined for a poll. */
  readonly passed?: readonly S[] | undefined;
  /** The locking reads that were tried, in order. The last trial that passed has the fewest locks. */
  readonly trials?: readonly LockTrial<S>[] | undefined;
}

/** A replay of a failure in which the links added a locking clause to some reads. */
export interface LockTrial<S = RecordedStep> {
  readonly locks: readonly { readonly read: S; readonly clause: string }[];
  /** 'unknown' if a read was not rewritten, the pause did not happen, or the requests did not respond as usual. */
  readonly outcome: 'passed' | 'failed' | 'unknown';
  /** The server's message, if it rejected a statement. */
  readonly error?: string | undefined;
}

export interface ConcludedSearch extends Pick<AppSearchResult, 'warnings' | 'notes' | 'cases'> {
  /** The failure, or else a run without faults. */
  readonly evidence: RunEvidence;
  /** The faults of the run in which the search first saw the failure. Undefined if it saw none. */
  readonly original: readonly Text[] | undefined;
  readonly seed: number;
  readonly tries: number;
  readonly ms: number;
  readonly places: PointResult[];
  /** What the search could not test, apart from the cases in `places`. */
  readonly gaps: readonly Text[];
  /** The violations that a slow machine can cause and that replays did not confirm. */
  readonly unconfirmed: readonly Text[];
  readonly isInterrupted: boolean;
}

export interface ConcludedReplay {
  readonly evidence: RunEvidence;
  /** Why the replay is inconclusive. */
  readonly doubt?: Pick<Verdict, 'name' | 'sentence'> | undefined;
  /** Says what ran instead of the saved case. */
  readonly cause?: Text | undefined;
}
