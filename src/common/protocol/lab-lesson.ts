/** A lab's guided lesson, as the panel shows it. All text is Markdown, limited to `code` and **bold**. */
import * as v from 'valibot';
import { exerciseLanguageIds, projectLanguages } from './exercise-languages.ts';
import { bilingual } from './text-schema.ts';

/** An illustration of a run without faults. A step without `to` is a note on its participant. */
const diagram = v.object({
  participants: v.pipe(v.array(v.string()), v.minLength(1)),
  steps: v.array(v.object({ from: v.string(), to: v.optional(v.string()), label: bilingual })),
});
export type LessonDiagram = v.InferOutput<typeof diagram>;

/** The lines that a scene's point is about, in one language. Each range has the numbers of its first and last lines. */
export const marks = v.object({
  language: v.picklist(exerciseLanguageIds),
  file: v.string(),
  ranges: v.array(v.tuple([v.number(), v.number()])),
  /** Set for the lines that a patch added. */
  areAdded: v.optional(v.boolean()),
});
export type Marks = v.InferOutput<typeof marks>;

/** Situations that each call for one of `patterns`. `answer` is that pattern's key. */
const patternChoice = v.object({
  patterns: v.record(v.string(), bilingual),
  situations: v.array(v.object({ text: bilingual, answer: v.string(), reason: bilingual })),
});
export type PatternChoice = v.InferOutput<typeof patternChoice>;

export const labLesson = v.object({
  /** The IDs of the labs to take first. */
  requires: v.optional(v.array(v.string()), []),
  /** Whether the lab is on the short path through the course. */
  core: v.optional(v.boolean()),
  idea: v.object({ problem: bilingual, pattern: bilingual, diagram }),
  /** The marks for each challenge, by ID. */
  challenges: v.optional(v.record(v.string(), v.array(marks))),
  recap: v.object({
    guarantees: bilingual,
    costs: bilingual,
    alternatives: bilingual,
    choice: v.optional(patternChoice),
    /** A sample service in which to practice the pattern, and what to try in it. */
    sample: v.optional(v.object({ folder: v.string(), text: bilingual })),
  }),
});
export type LabLesson = v.InferOutput<typeof labLesson>;

/** Diff lines, each starting with '+', '-' or a space. `oldStart` is the hunk's first line in the failing file. */
const hunk = v.object({ oldStart: v.number(), lines: v.array(v.string()) });
export type Hunk = v.InferOutput<typeof hunk>;

const fixDiff = v.object({
  language: v.picklist(exerciseLanguageIds),
  before: v.string(),
  after: v.string(),
  /** The lines of `after` that the patch added. */
  added: marks.entries.ranges,
  /** The hunks for each language of the comments. */
  hunks: v.object({ en: v.array(hunk), 'zh-cn': v.array(hunk) }),
});
export type FixDiff = v.InferOutput<typeof fixDiff>;

/** A client's files in languages other than TypeScript. */
export const ports = v.record(v.picklist(projectLanguages), v.string());
export type Ports = v.InferOutput<typeof ports>;

/** A patch for the code that fails a scene. `file` and `ports` are the patched client. */
export const fix = v.object({
  text: bilingual,
  /** The ID of a later scene that the patched code fails, if there is one. */
  stillFails: v.optional(v.string()),
  file: v.string(),
  ports,
  diffs: v.array(fixDiff),
});
export type Fix = v.InferOutput<typeof fix>;

export const sceneLesson = v.object({
  /** The client that shows the scene's point. It can be the result of an earlier scene's patch. */
  client: v.string(),
  /** Replaces the scene's title until the prediction is made, if that title gives the answer away. */
  title: v.optional(bilingual),
  /** What that client does and what happens to it, without the outcome. */
  setup: bilingual,
  question: bilingual,
  /** `when` lists the results that make an option the answer: 'holds', or the names of violations. */
  options: v.pipe(v.array(v.object({ text: bilingual, when: v.optional(v.array(v.string())) })), v.minLength(2)),
  /** The general reason for the expected outcome. */
  point: bilingual,
  marks: v.optional(v.array(marks)),
  fix: v.optional(fix),
});
export type SceneLesson = v.InferOutput<typeof sceneLesson>;
