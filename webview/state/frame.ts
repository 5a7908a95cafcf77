/** The input for one render of the panel. It is rebuilt for each frame and does not change during rendering. */

import { codeChoices } from '../../src/common/course/client-choices.ts';
import type { SourceLine } from '../../src/common/protocol/history.ts';
import type {
  ExerciseProgress,
  FromPanel,
  Interview,
  LessonState,
  SearchCoverage,
  StepStatus,
} from '../../src/common/protocol/panel-messages.ts';
import type { View } from '../../src/common/protocol/panel-state.ts';
import type { PracticePage } from '../../src/common/protocol/practice.ts';
import type { Language, Text } from '../../src/common/text/text.ts';
import { fileName } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { TypedKeys } from '../step/keyboard.ts';
import type { Strings } from '../strings/strings.ts';
import type { Lanes } from './fit-to-window.ts';
import type { Speed } from './playback.ts';
import type { Tab } from './tabs.ts';

/** The element under the pointer. See `tooltip-content.ts`. */
export interface Hover {
  readonly ref: string;
  /** The pointer's position in the window, in pixels. */
  readonly x: number;
  readonly y: number;
}

/** An interval of a run, in nanoseconds. */
export interface TimeRange {
  readonly from: number;
  readonly to: number;
}

/** User actions. All except `post` are handled within the panel. */
export interface Actions {
  post(message: FromPanel): void;
  /** Moves the playhead to `time` nanoseconds, and selects `line` or else the source line that ran at that time. */
  seek(time: number, line?: SourceLine): void;
  /** Selects a source line without moving the playhead. */
  follow(line: SourceLine | undefined): void;
  selectTab(tab: Tab): void;
  /** Limits the timeline to an interval. Undefined shows the whole run. */
  zoom(range: TimeRange | undefined): void;
  /** Renders the panel again, after a view has changed its own state. */
  redraw(): void;
  /** Moves the playhead to the previous (-1) or next (1) event. If `far` is true, minor events are skipped. */
  step(direction: -1 | 1, far?: boolean): void;
  togglePlay(): void;
  nextSpeed(): void;
  hover(hover: Hover | undefined): void;
  /** Expands or collapses a card. */
  fold(card: string, isOpen: boolean): void;
}

export interface Frame {
  readonly t: Strings;
  readonly language: Language;
  readonly view: View;
  /** Set on a shared page, which has no editor to send requests to. */
  readonly isShared?: boolean;
  /** The learner's progress in the current lab, or undefined until the host sends it. */
  readonly exercise: ExerciseProgress | undefined;
  /** Undefined if the lab has no lesson, or until the host sends it. */
  readonly lesson: LessonState | undefined;
  /** The interview card, or null if it is closed. */
  readonly interview: Interview | null;
  readonly coverage: SearchCoverage | undefined;
  readonly stepStatus: StepStatus;
  readonly typed: TypedKeys;
  readonly model: RunModel | undefined;
  /** Other runs of the same scene that are available for comparison. Empty during a live run. */
  readonly others: readonly RunModel[];
  /** The run selected for comparison. */
  readonly beside: RunModel | undefined;
  /** Whether a run is in progress. */
  readonly live: boolean;
  /** The current time of a live run, or the end of a finished run, in nanoseconds. */
  readonly now: number;
  /** The playhead time in nanoseconds. */
  readonly at: number;
  /**
   * A throttled copy of the playhead time. During a live run, this value changes only 10 times per second so that the
   * displayed numbers are readable.
   */
  readonly clock: number;
  readonly playing: boolean;
  readonly speed: Speed;
  /** End of the time axis in nanoseconds. */
  readonly axisEnd: number;
  /** The interval that the timeline shows, or undefined for the whole run. */
  readonly zoom: TimeRange | undefined;
  /** The source line of the selected event. */
  readonly source: SourceLine | undefined;
  /** Width of the panel's content in pixels. */
  readonly width: number;
  readonly hover: Hover | undefined;
  readonly tab: Tab;
  /** The code review or incident, if the panel shows one. */
  readonly practice?: PracticePage | undefined;
  readonly lanes: Lanes;
  /** The height available to a sequence diagram, in pixels. */
  readonly diagramHeight: number;
  /** Whether the user has expanded or collapsed each card in this lab. Undefined for a card that was never toggled. */
  readonly folds: { isOpen(card: string): boolean | undefined };
  readonly act: Actions;
}

/** Returns the translation of `text` for the panel's current language. */
export function localize(frame: Frame, text: Text): string {
  return text[frame.language];
}

/** Returns the display name of the code that a run's clients executed. */
export function clientTitle(frame: Frame, { header }: RunModel): string {
  const client = frame.view.lab && codeChoices(frame.view.lab).find(({ id }) => id === header.client);
  return client ? localize(frame, client.title) : fileName(header.client);
}
