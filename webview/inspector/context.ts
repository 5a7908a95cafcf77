/** The context passed to the Inspector's templates. */

import type { Headline } from '../../src/common/inspector/headline.ts';
import type { FromInspectorPanel, InspectorStatus } from '../../src/common/protocol/inspector/panel-messages.ts';
import type { Language, Text } from '../../src/common/text/text.ts';
import type { Playback } from './model/playback.ts';
import type { Moment } from './model/recording.ts';
import type { Row } from './model/stable-rows.ts';
import type { Preferences } from './preferences.ts';

export interface View {
  readonly language: Language;
  readonly status: InspectorStatus;
  localize(text: Text): string;
  /** Sends a message to the extension host. Undefined on a shared page, which runs outside the editor. */
  readonly post: ((message: FromInspectorPanel) => void) | undefined;
}

export interface SessionView extends View {
  readonly playback: Playback;
  readonly preferences: Preferences;
  /** A snapshot of the inspected state at the playhead time. */
  readonly moment: Moment;
  readonly headline: Headline;
  /** The headline that screen readers were last asked to read. */
  readonly announced: Text | undefined;
  /** Whether the window is too short to show all sections on the first tab. */
  readonly isCompact: boolean;
  /** Whether the session is running and the view is not paused. */
  readonly isLive: boolean;
  /** The `data-row` values of the live elements that have the pointer or the keyboard focus. */
  readonly inUse: ReadonlySet<string>;
  /** Width of a card's content in pixels. */
  readonly width: number;
  /** Applies a change that the user asked for, and redraws. */
  change(apply: () => void): void;
  /** Assigns each item to a row in `list`. The items must be sorted from most to least important. */
  rows<T extends { readonly id: string }>(
    list: string,
    items: readonly T[],
    initialLimit?: number,
  ): readonly (Row<T> | undefined)[];
}
