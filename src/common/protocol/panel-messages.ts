/**
 * Messages between the panel (webview) and the extension host. Messages that do not match these schemas are ignored.
 */
import * as v from 'valibot';
import { card } from './catalogue.ts';
import { coverageReport } from './code-coverage.ts';
import { exerciseLanguageIds } from './exercise-languages.ts';
import { sourceLine } from './history.ts';
import { errorReport, progressCount } from './ipc-responses.ts';
import { marks } from './lab-lesson.ts';
import { faultRequest } from './lab-process-messages.ts';
import { lesson } from './lesson.ts';
import { lessonProgress } from './lesson-progress.ts';
import { chosen, run, viewMessage } from './panel-state.ts';
import { practicePage } from './practice.ts';
import { move } from './step/step-state.ts';
import { bilingual } from './text-schema.ts';

const name = v.pipe(v.string(), v.maxLength(200));

/** The maximum length of an answer to an interview question, in characters. */
export const maxDraftLength = 20_000;

const interviewRequest = v.variant('action', [
  v.object({ action: v.picklist(['reveal', 'toggle', 'next', 'close', 'start', 'known', 'review', 'retry']) }),
  v.object({ action: v.literal('draft'), text: v.pipe(v.string(), v.maxLength(maxDraftLength)) }),
  v.object({ action: v.literal('demonstrate'), followUp: v.pipe(v.number(), v.integer(), v.minValue(0)) }),
]);
export type InterviewRequest = v.InferOutput<typeof interviewRequest>;

const stepRequest = v.variant('action', [
  /** Opens a challenge of the current lab with no moves. The default client is the challenge's flawed one. */
  v.object({ action: v.literal('open'), challenge: name, client: v.optional(name) }),
  v.object({ action: v.literal('move'), move }),
  /** Adapts the played moves to another client, such as the fixed code or the learner's code. */
  v.object({ action: v.literal('try'), client: name }),
  /** `solution` plays the shortest known solution on the flawed client. `found` opens the fault search's failure. */
  v.object({ action: v.picklist(['undo', 'restart', 'solution', 'save', 'share', 'leave', 'found']) }),
]);
export type StepRequest = v.InferOutput<typeof stepRequest>;

export const fromPanel = v.variant('type', [
  /** Requests a snapshot, after the panel has loaded or missed a sequence number. */
  v.object({ type: v.literal('ready') }),
  v.object({ type: v.literal('choose'), scene: v.optional(name), client: v.optional(name) }),
  /** Opens a step of a lab's lesson. Without `step`, the lesson continues where the learner left it. */
  v.object({ type: v.literal('step'), lab: name, step: v.optional(name) }),
  /** Answers the selected scene's question, and runs the scene. */
  v.object({ type: v.literal('predict'), option: v.pipe(v.number(), v.integer(), v.minValue(0)) }),
  /** Sets the programming language of lessons and new exercises. */
  v.object({ type: v.literal('code-language'), language: v.picklist(exerciseLanguageIds) }),
  v.object({ type: v.literal('run') }),
  v.object({ type: v.literal('abort') }),
  v.object({ type: v.literal('reset') }),
  v.object({ type: v.literal('guide') }),
  v.object({ type: v.literal('share') }),
  /** Adds a sample service to the workspace, and opens it. */
  v.object({ type: v.literal('sample'), folder: name }),
  v.object({ type: v.literal('fault'), ...faultRequest.entries }),
  /** A button on the exercise card was clicked. */
  v.object({
    type: v.literal('exercise'),
    action: v.picklist(['open', 'hint', 'solution', 'language', 'done', 'check', 'longer', 'next']),
  }),
  /** Replays the run in which the learner's code failed a scene. */
  v.object({ type: v.literal('failure'), scene: name }),
  v.object({ type: v.literal('interview'), request: interviewRequest }),
  /** Runs an action of the practice page. */
  v.object({ type: v.literal('practice'), action: name }),
  /** Opens the incident that follows the core path's labs. */
  v.object({ type: v.literal('incident') }),
  v.object({ type: v.literal('step-mode'), request: stepRequest }),
  /** Opens the lab that teaches the fix for a problem in the user's service. */
  v.object({ type: v.literal('lesson'), lesson }),
  /** Shows another scenario from the last search of the user's service. */
  v.object({ type: v.literal('scenario'), index: v.pipe(v.number(), v.integer(), v.minValue(0)) }),
  /** Shows the report on the displayed service file, or the run of one of its scenarios. */
  v.object({ type: v.literal('report'), scenario: v.optional(v.string()) }),
  /** Runs Break My Service again on the displayed service file. */
  v.object({ type: v.literal('search-service') }),
  /** Opens the clients' code at a line. */
  v.object({ type: v.literal('goto'), line: sourceLine }),
  /**
   * Highlights the source line of the selected event without moving the focus. A null line removes the highlight. `by`
   * is 'run' if the panel made the selection itself, when it opened a run. `marks` are the lesson's lines to highlight.
   */
  v.object({
    type: v.literal('follow'),
    line: v.nullable(sourceLine),
    by: v.picklist(['user', 'run']),
    marks: v.optional(marks),
  }),
]);
export type FromPanel = v.InferOutput<typeof fromPanel>;

export const exerciseResult = v.object({
  /** 'untested' means that the code did not trigger the scene's fault. */
  outcome: v.picklist(['passed', 'failed', 'untested']),
  /** Whether the result was earned by a different version of the code. */
  stale: v.boolean(),
});
export type ExerciseResult = v.InferOutput<typeof exerciseResult>;

/** The state of Check My Code, Search longer or Break My Code. */
const exerciseCheck = v.object({
  phase: v.picklist(['preparing', 'replay', 'scenes', 'search', 'longer']),
  /** Absent while the check runs. */
  ended: v.optional(v.picklist(['finished', 'canceled', 'error'])),
  /** The revision under test. */
  revision: v.optional(v.string()),
  /** The phase's completed and planned scenes, cases or seconds. */
  count: v.optional(progressCount),
  /** The scenes that have no result yet. A running search is listed as `searchSceneId`. */
  pending: v.optional(v.array(v.string())),
  /** The current activity or, after the end, what the search covered or why the code does not compile. */
  note: v.optional(bilingual),
  /** What the search before a longer search covered. */
  tested: v.optional(bilingual),
  /** The situations that the search did not reach. They do not keep the exercise from being solved. */
  untested: v.optional(bilingual),
  problems: errorReport.entries.problems,
});
export type ExerciseCheck = v.InferOutput<typeof exerciseCheck>;

/** The learner's progress in a lab, across all sessions. */
export const exerciseProgress = v.object({
  lab: v.string(),
  /** The scenes that any version of the code has passed, or that the learner marked as done. */
  scenes: v.record(v.string(), v.picklist(['passed', 'marked'])),
  /** The revision of the code in the editor. Absent if no trusted folder is open. */
  revision: v.optional(v.string()),
  /** The current file's saved results, by scene ID. The fault search's result is listed under `searchSceneId`. */
  results: v.optional(v.record(v.string(), exerciseResult)),
  /** The number of hints revealed. */
  hints: v.pipe(v.number(), v.integer(), v.minValue(0)),
  solutionSeen: v.boolean(),
  /** The check in progress, or this window's last check of the current code. */
  check: v.optional(exerciseCheck),
});
export type ExerciseProgress = v.InferOutput<typeof exerciseProgress>;

const searchCoverage = v.object({
  /** The absolute path of the learner's file that was searched. */
  mine: v.string(),
  complete: v.boolean(),
  report: coverageReport,
});
export type SearchCoverage = v.InferOutput<typeof searchCoverage>;

const practiceQuestion = { lab: v.string(), title: bilingual, hasNext: v.boolean() };

/** The interview card's state. The host keeps it, because VS Code unloads a hidden panel. */
const interview = v.object({
  /** Null if the user has not visited a lab with a question. `hasNext` tells whether there is another question. */
  question: v.nullable(
    v.union([
      v.object({ ...practiceQuestion, card }),
      v.object({ ...practiceQuestion, scene: v.string(), setup: bilingual, prediction: bilingual }),
      v.object({ ...practiceQuestion, review: v.string(), setup: bilingual }),
    ]),
  ),
  mark: lessonProgress.entries.card,
  /** The keys of the questions that this round has asked. */
  asked: v.optional(v.array(v.string())),
  /** The user's answer. */
  draft: v.string(),
  revealed: v.boolean(),
  collapsed: v.boolean(),
});
export type Interview = v.InferOutput<typeof interview>;

const labLink = v.object({ id: v.string(), title: bilingual });
/** The learner's position in the current lab's lesson and in the course. */
const lessonState = v.object({
  lab: v.string(),
  progress: lessonProgress,
  /** The language that the learner chose. */
  preferred: v.optional(v.picklist(exerciseLanguageIds)),
  /** Why code in that language cannot be built. */
  failure: v.optional(bilingual),
  /** The language in which clients run if they have a port. */
  language: v.picklist(exerciseLanguageIds),
  requires: v.array(labLink),
  next: v.optional(labLink),
  /** Whether an incident follows this lab, because it is the last one on the learner's core path. */
  endsPath: v.optional(v.boolean()),
});
export type LessonState = v.InferOutput<typeof lessonState>;

const stepStatus = v.object({
  /** Whether step mode is working on a request. Every request ends with `busy: false`, even if it fails. */
  busy: v.boolean(),
  /** Whether the moves are the known solution rather than the learner's own. */
  solutionShown: v.optional(v.boolean()),
  /** Why the last request failed. */
  error: v.optional(bilingual),
});
export type StepStatus = v.InferOutput<typeof stepStatus>;

const scrollTarget = v.picklist(['hint', 'interview']);
export type ScrollTarget = v.InferOutput<typeof scrollTarget>;

export const toPanel = v.variant('type', [
  v.object({ type: v.literal('hello'), language: v.picklist(['en', 'zh-cn']) }),
  v.object({ type: v.literal('view'), message: viewMessage }),
  v.object({ type: v.literal('chosen'), chosen }),
  v.object({ type: v.literal('learning'), ...lessonState.entries }),
  v.object({ type: v.literal('exercise'), ...exerciseProgress.entries }),
  v.object({ type: v.literal('interview'), interview: v.nullable(interview) }),
  v.object({ type: v.literal('practice'), practice: practicePage }),
  v.object({ type: v.literal('step-busy'), ...stepStatus.entries }),
  /** Scrolls the latest hint or the interview card into view. The card also takes the focus. */
  v.object({ type: v.literal('scroll'), target: scrollTarget }),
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
/** The messages that replace the previous one of their type. */
export type ViewData = Exclude<ToPanel, { type: 'hello' | 'view' | 'chosen' | 'scroll' | 'past' | 'reveal' }>;
export type LatestViewData = { readonly [Message in ViewData as Message['type']]?: Message };
