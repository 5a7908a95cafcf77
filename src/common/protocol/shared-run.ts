/** The data bundled with a shared run's history, so that a standalone page can display the run. */
import * as v from 'valibot';
import { serviceReport } from './app/service-report.ts';
import { labInfo, sceneInfo } from './catalogue.ts';
import { stepState } from './step/step-state.ts';
import { bilingual } from './text-schema.ts';

const sharedFile = v.object({
  /** The file's path, as it appears in the history's source lines. */
  file: v.string(),
  /** The file's content, with its comments in each language. */
  code: bilingual,
  /** Set if every line that the run does not cite is blank. */
  isExcerpt: v.optional(v.boolean()),
});
export type SharedFile = v.InferOutput<typeof sharedFile>;

export const sharedRun = v.object({
  /** The lab's metadata, limited to the scene that ran. A page does not show the scene's lesson, whose format may differ. */
  lab: v.object({ ...labInfo.entries, scenes: v.array(v.omit(sceneInfo, ['lesson'])) }),
  /** The source files, starting with the code that ran. */
  files: v.array(sharedFile),
  /** The position, if the run is from step mode. The history of an unfinished position has no verdict. */
  step: v.optional(stepState),
  report: v.optional(serviceReport),
});
export type SharedRun = v.InferOutput<typeof sharedRun>;

/** The IDs of the page elements that hold the data. */
export const sharedIds = { run: 'run', history: 'history' } as const;
