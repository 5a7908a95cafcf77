/** All that one drawing of the panel needs. Made anew for each frame; nothing in it changes while it is drawn. */

import { codeChoices } from '../../src/protocol/client-choices.ts';
import type { ExerciseProgress, FromPanel } from '../../src/protocol/panel-messages.ts';
import type { View } from '../../src/protocol/panel-state.ts';
import type { Language, Text } from '../../src/protocol/text.ts';
import { fileName } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Strings } from '../strings/strings.ts';
import type { Lanes } from './fit-to-window.ts';
import type { Speed } from './playback.ts';

/** What the pointer rests on: see `tooltip-content.ts`. */
export interface Hover {
  readonly ref: string;
  /** Of the pointer, px in the window. */
  readonly x: number;
  readonly y: number;
}

/** What a person can do in the panel besides asking the host for something. */
export interface Actions {
  post(message: FromPanel): void;
  /** Moves the playhead, ns. */
  seek(time: number): void;
  /** To the event before (-1) or after (1) the playhead; `far`: to the one that matters. */
  step(direction: -1 | 1, far?: boolean): void;
  togglePlay(): void;
  nextSpeed(): void;
  hover(hover: Hover | undefined): void;
  /** Opens a card, or folds it. */
  fold(card: string, isOpen: boolean): void;
}

export interface Frame {
  readonly t: Strings;
  readonly language: Language;
  readonly view: View;
  /** What the learner has done in the lab that is shown; nothing while that is not known. */
  readonly exercise: ExerciseProgress | undefined;
  readonly model: RunModel | undefined;
  /** The latest runs of the same scene with other code; none while a run is under way. */
  readonly others: readonly RunModel[];
  /** The one of them that is drawn as well. */
  readonly beside: RunModel | undefined;
  /** A run is under way and the picture grows. */
  readonly live: boolean;
  /** Up to where there is something to draw, ns: the run's clock, or its end. */
  readonly now: number;
  /** The moment that is looked at, ns. */
  readonly at: number;
  /** The same as it is written: figures that run at 60 a second cannot be read, while a run is live they change 20 times a second. */
  readonly clock: number;
  readonly playing: boolean;
  readonly speed: Speed;
  /** Where the time axis ends, ns. */
  readonly axisEnd: number;
  /** Width of the panel's content, px. */
  readonly width: number;
  readonly hover: Hover | undefined;
  readonly lanes: Lanes;
  /** What the person has made of the cards of this lab; undefined: nothing. */
  readonly folds: { isOpen(card: string): boolean | undefined };
  readonly act: Actions;
}

/** A text of the lab or of the run in the language of the panel. */
export function say(frame: Frame, text: Text): string {
  return text[frame.language];
}

/** The display name of the code that a run's clients executed. */
export function clientTitle(frame: Frame, { header }: RunModel): string {
  const client = frame.view.lab && codeChoices(frame.view.lab).find(({ id }) => id === header.client);
  return client ? say(frame, client.title) : fileName(header.client);
}
