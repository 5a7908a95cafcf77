/**
 * Messages between the panel (webview) and the extension host. Messages that do not match these schemas are ignored.
 */
import * as v from 'valibot';
import { coverageReport } from './code-coverage.ts';
import { sourceLine } from './history.ts';
import { faultRequest } from './lab-process-messages.ts';
import { chosen, run, viewMessage } from './panel-state.ts';

const name = v.pipe(v.string(), v.maxLength(200));

export const fromPanel = v.variant('type', [
  /** Requests a snapshot, after the panel has loaded or missed a sequence number. */
  v.object({ type: v.literal('ready') }),
  v.object({ type: v.literal('choose'), scene: v.optional(name), client: v.optional(name) }),
  v.object({ type: v.literal('run') }),
  v.object({ type: v.literal('abort') }),
  v.object({ type: v.literal('reset') }),
  v.object({ type: v.literal('guide') }),
  v.object({ type: v.literal('share') }),
  v.object({ type: v.literal('fault'), ...faultRequest.entries }),
  /** A button on the exercise card was clicked. */
  v.object({ type: v.literal('exercise'), action: v.picklist(['open', 'hint', 'solution', 'done', 'break', 'next']) }),
  /** Opens the clients' code at a line. */
  v.object({ type: v.literal('goto'), line: sourceLine }),
]);
export type FromPanel = v.InferOutput<typeof fromPanel>;

/** The learner's progress in a lab, across all sessions. */
export const exerciseProgress = v.object({
  lab: v.string(),
  /**
   * Completed scenes, keyed by ID. A scene is complete if the learner's code passed it or the learner marked it as
   * done.
   */
  scenes: v.record(v.string(), v.picklist(['passed', 'marked'])),
  /** The scenes whose faults the learner's code does not trigger. */
  untested: v.optional(v.array(v.string())),
  /** Whether the code passed at every injection point. */
  places: v.optional(v.boolean()),
  /** The number of hints revealed. */
  hints: v.pipe(v.number(), v.integer(), v.minValue(0)),
  solutionSeen: v.boolean(),
});
export type ExerciseProgress = v.InferOutput<typeof exerciseProgress>;

const searchCoverage = v.object({
  /** The absolute path of the learner's file that was searched. */
  mine: v.string(),
  complete: v.boolean(),
  report: coverageReport,
});
export type SearchCoverage = v.InferOutput<typeof searchCoverage>;

export const toPanel = v.variant('type', [
  v.object({ type: v.literal('hello'), language: v.picklist(['en', 'zh-cn']) }),
  v.object({ type: v.literal('view'), message: viewMessage }),
  v.object({ type: v.literal('chosen'), chosen }),
  v.object({ type: v.literal('exercise'), ...exerciseProgress.entries }),
  /** The code coverage of the last fault search, or null if there is none for the current code. */
  v.object({ type: v.literal('coverage'), coverage: v.nullable(searchCoverage) }),
  /**
   * Earlier runs of a scene, excluding the displayed run. The list starts with each client's latest run, followed by
   * each client's previous run.
   */
  v.object({ type: v.literal('past'), runs: v.array(run) }),
  /** Moves the playhead to the events produced by the selected source line. */
  v.object({ type: v.literal('reveal'), line: sourceLine }),
]);
export type ToPanel = v.InferOutput<typeof toPanel>;
