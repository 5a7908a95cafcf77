/** Static lab metadata, used by tree views, quick picks, the panel and the CLI. */

import * as v from 'valibot';
import { projectLanguages } from './exercise-languages.ts';
import { meanings } from './lab-data-annotations.ts';
import { labLesson, ports, sceneLesson } from './lab-lesson.ts';
import { reviewInfo } from './practice.ts';
import { challengeInfo } from './step/step-state.ts';
import { bilingual } from './text-schema.ts';

export const track = v.picklist(['locks', 'transactions', 'services']);
export type Track = v.InferOutput<typeof track>;

export const sceneInfo = v.object({
  id: v.string(),
  title: bilingual,
  /** The scene's description, including what to watch for. Markdown, limited to `code` and **bold**. */
  text: bilingual,
  processes: v.array(v.string()),
  /**
   * The timeline lanes that the description refers to. Each entry names a process, a server or a subset of a server's
   * rows. For example, 'orders:prepared' selects the rows on the `orders` server that have 'prepared' in their key.
   */
  look: v.optional(v.array(v.string())),
  /** Whether the scene shows a problem that client code cannot fix. Such scenes are excluded from the exercise. */
  beyond: v.optional(v.boolean()),
  /** Whether the scene shows something that the exercise does not ask for. */
  extra: v.optional(v.boolean()),
  lesson: v.optional(sceneLesson),
});
export type SceneInfo = v.InferOutput<typeof sceneInfo>;

/** An exercise in a language other than TypeScript. */
const exerciseVariant = v.object({
  language: v.picklist(projectLanguages),
  /** The solution in that language, if there is one. */
  solution: v.optional(v.string()),
  /** For each hint, the part of that solution that replaces the hint's TypeScript example. */
  examples: v.optional(v.array(v.nullable(bilingual))),
});
export type ExerciseVariant = v.InferOutput<typeof exerciseVariant>;

/** A lab's exercise. File paths are relative to the labs folder and use '/' as the separator. */
export const exercise = v.object({
  /** The starter file. */
  file: v.string(),
  /** The built-in solution file. */
  solution: v.string(),
  /** An introduction to the task, in one or two sentences. */
  text: bilingual,
  /** The complete task, as preformatted text. Only built-in labs have one. */
  task: v.optional(bilingual),
  /** Hints in Markdown, each revealing more than the previous one. */
  hints: v.array(bilingual),
  /** The other languages that have starter code. */
  languages: v.optional(v.array(exerciseVariant)),
});

/** An interview question about the lab's topic. All text is Markdown. */
export const card = v.object({
  /** Identifies the card within its lab. The lab's main card has no ID. */
  id: v.optional(v.string()),
  question: bilingual,
  /** An answer that takes about 30 seconds to say. */
  answer: bilingual,
  /** How the linked scenes differ from the system in the question. If set, the scenes are only related examples. */
  sceneNote: v.optional(bilingual),
  /** Follow-up questions, each with a scene that demonstrates the answer. */
  next: v.array(
    v.object({ question: bilingual, answer: bilingual, lab: v.string(), scene: v.string(), client: v.string() }),
  ),
});
export type InterviewCard = v.InferOutput<typeof card>;

export const labInfo = v.object({
  id: v.string(),
  /** The absolute path of a workspace lab's folder. A workspace lab's file paths are also absolute. */
  folder: v.optional(v.string()),
  track,
  title: bilingual,
  summary: bilingual,
  /** An explanation of why the reference client passes. */
  why: v.optional(bilingual),
  /** The estimated duration of the lesson, without the exercise. */
  minutes: v.optional(v.number()),
  /** The required servers. `version` is the minimum version, if there is one. */
  services: v.array(v.object({ id: v.string(), kind: v.string(), version: v.optional(v.string()) })),
  scenes: v.array(sceneInfo),
  /** The available client implementations. `file` is relative to the labs folder and uses '/' as the separator. */
  clients: v.array(v.object({ id: v.string(), title: bilingual, file: v.string(), ports: v.optional(ports) })),
  exercise,
  lesson: v.optional(labLesson),
  challenges: v.optional(v.array(challengeInfo)),
  reviews: v.optional(v.array(reviewInfo)),
  /** The main interview card, if the lab has one. */
  card: v.optional(card),
  /** Cards on related topics, each with an ID. */
  moreCards: v.optional(v.array(card)),
  meanings: v.optional(meanings),
  /** Whether the lab supports Break My Code. */
  searched: v.optional(v.boolean()),
});
export type LabInfo = v.InferOutput<typeof labInfo>;

export const catalogue = v.array(labInfo);
