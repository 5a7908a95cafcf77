/** A lab's guided lesson, as the panel shows it. All text is Markdown, limited to `code` and **bold**. */
import * as v from 'valibot';
import { exerciseLanguageIds } from './exercise-languages.ts';
import { bilingual } from './text-schema.ts';

/** An illustration of a run without faults. A step without `to` is a note on its participant. */
const diagram = v.object({
  participants: v.pipe(v.array(v.string()), v.minLength(1)),
  steps: v.array(v.object({ from: v.string(), to: v.optional(v.string()), label: bilingual })),
});
export type LessonDiagram = v.InferOutput<typeof diagram>;

export const labLesson = v.object({
  /** The IDs of the labs to take first. */
  requires: v.optional(v.array(v.string()), []),
  /** Whether the lab is on the short path through the course. */
  core: v.optional(v.boolean()),
  idea: v.object({ problem: bilingual, pattern: bilingual, diagram }),
  recap: v.object({
    guarantees: bilingual,
    costs: bilingual,
    alternatives: bilingual,
    /** A sample service in which to practice the pattern, and what to try in it. */
    sample: v.optional(v.object({ folder: v.string(), text: bilingual })),
  }),
});
export type LabLesson = v.InferOutput<typeof labLesson>;

/** Diff lines, each starting with '+', '-' or a space. `line` is where the hunk starts in the displayed solution. */
const hunk = v.object({ line: v.number(), lines: v.array(v.string()) });
export type Hunk = v.InferOutput<typeof hunk>;

const fixDiff = v.object({
  language: v.picklist(exerciseLanguageIds),
  before: v.string(),
  after: v.string(),
  /** The hunks for each language of the comments. */
  hunks: v.object({ en: v.array(hunk), 'zh-cn': v.array(hunk) }),
});
export type FixDiff = v.InferOutput<typeof fixDiff>;

export const sceneLesson = v.object({
  /** The client that shows the scene's point. */
  client: v.string(),
  /** What that client does and what happens to it, without the outcome. */
  setup: bilingual,
  question: bilingual,
  /** `when` lists the results that make an option the answer: 'holds', or the names of violations. */
  options: v.pipe(v.array(v.object({ text: bilingual, when: v.optional(v.array(v.string())) })), v.minLength(2)),
  /** The general reason for the expected outcome. */
  point: bilingual,
  fix: v.optional(v.object({ text: bilingual, diffs: v.array(fixDiff) })),
});
export type SceneLesson = v.InferOutput<typeof sceneLesson>;
