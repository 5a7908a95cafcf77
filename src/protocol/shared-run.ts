/** What goes with the history of a run that is given away, so that a page alone can show it. */
import * as v from 'valibot';
import { labInfo } from './catalogue.ts';
import { bilingual } from './text-schema.ts';

const sharedFile = v.object({
  /** As the lines of the history name it. */
  file: v.string(),
  /** Its content, with the comments of each language. */
  code: bilingual,
  /** It was changed after the run: its lines may be others. */
  isNewer: v.boolean(),
});
export type SharedFile = v.InferOutput<typeof sharedFile>;

export const sharedRun = v.object({
  /** With the one scene that was run. */
  lab: labInfo,
  /** The code that was run comes first. */
  files: v.array(sharedFile),
});
export type SharedRun = v.InferOutput<typeof sharedRun>;

/** The ids of the page's elements that hold the data. */
export const sharedIds = { run: 'run', history: 'history' } as const;
