/** Messages between the panel (webview) and the extension host. What is not in these schemas does nothing. */
import * as v from 'valibot';
import { sourceLine } from './history.ts';
import { faultRequest } from './lab-process-messages.ts';
import { chosen, run, viewMessage } from './panel-state.ts';

const name = v.pipe(v.string(), v.maxLength(200));

export const fromPanel = v.variant('type', [
  /** The panel is drawn, or has missed a number: it wants a snapshot. */
  v.object({ type: v.literal('ready') }),
  v.object({ type: v.literal('choose'), scene: v.optional(name), client: v.optional(name) }),
  v.object({ type: v.literal('run') }),
  v.object({ type: v.literal('abort') }),
  v.object({ type: v.literal('reset') }),
  v.object({ type: v.literal('guide') }),
  v.object({ type: v.literal('share') }),
  v.object({ type: v.literal('fault'), ...faultRequest.entries }),
  /** A button of the exercise's card. */
  v.object({ type: v.literal('exercise'), action: v.picklist(['open', 'hint', 'solution', 'done', 'break', 'next']) }),
  /** Opens the clients' code at a line. */
  v.object({ type: v.literal('goto'), line: sourceLine }),
]);
export type FromPanel = v.InferOutput<typeof fromPanel>;

/** What the learner has done in a lab, in whatever session. */
export const exerciseProgress = v.object({
  lab: v.string(),
  /** Scenes that passed with the learner's code, or that the learner has marked as done; by id. */
  scenes: v.record(v.string(), v.picklist(['passed', 'marked'])),
  /** The code has held at every place between two commands. */
  places: v.optional(v.boolean()),
  /** How many hints were asked for. */
  hints: v.pipe(v.number(), v.integer(), v.minValue(0)),
  solutionSeen: v.boolean(),
});
export type ExerciseProgress = v.InferOutput<typeof exerciseProgress>;

export const toPanel = v.variant('type', [
  v.object({ type: v.literal('hello'), language: v.picklist(['en', 'zh-cn']) }),
  v.object({ type: v.literal('view'), message: viewMessage }),
  v.object({ type: v.literal('chosen'), chosen }),
  v.object({ type: v.literal('exercise'), ...exerciseProgress.entries }),
  /** The latest run of a scene with each client, then the one before it of each; but for the one that the view has. */
  v.object({ type: v.literal('past'), runs: v.array(run) }),
  /** The person points at a line of the code: the playhead goes to what it did. */
  v.object({ type: v.literal('reveal'), line: sourceLine }),
]);
export type ToPanel = v.InferOutput<typeof toPanel>;
