/** Text for the list of a run's steps. The steps themselves are worded in `webview/sequence/model/`. */
import { type Text, text } from '../../src/common/text/text.ts';

export const storyStrings = {
  /** The accessible name of the list of steps. */
  title: text('Steps', '经过'),
  localize: (sentence: Text) => sentence,
};
