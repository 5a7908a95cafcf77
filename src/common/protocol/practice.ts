/** Code reviews, and the page on which the panel shows a review or an incident. */
import * as v from 'valibot';
import { marks } from './lab-lesson.ts';
import { bilingual } from './text-schema.ts';

export const reviewInfo = v.object({
  /** The ID of the client that runs the code. */
  id: v.string(),
  requirement: bilingual,
  safe: v.boolean(),
  /** For each language: the faulty lines or, in safe code, the lines that protect it. */
  marks: v.array(marks),
  explanation: bilingual,
  /** For safe code, the scene that shows the protection. */
  scene: v.optional(v.string()),
  /** The address of a public report of the mistake. */
  source: v.optional(v.string()),
});
export type ReviewInfo = v.InferOutput<typeof reviewInfo>;

const action = v.object({ id: v.string(), label: bilingual });

/** The host describes the whole page, and receives the ID of the action that the learner chose. */
export const practicePage = v.object({
  /** The page replaces the lab's page while this client is selected. */
  client: v.string(),
  kind: bilingual,
  title: bilingual,
  steps: v.array(
    v.object({ ...action.entries, state: v.picklist(['done', 'open', 'locked']), isCurrent: v.boolean() }),
  ),
  /** The main action, and the other buttons beside it. */
  next: v.object({ ...action.entries, skips: v.optional(v.boolean()) }),
  others: v.array(action),
  /** `text` is Markdown, and `output` is preformatted text. A part with a `tone` is a response to the learner. */
  parts: v.array(
    v.object({
      heading: v.optional(bilingual),
      text: v.optional(bilingual),
      output: v.optional(v.string()),
      tone: v.optional(v.picklist(['right', 'wrong', 'note'])),
      options: v.optional(v.array(action)),
      links: v.optional(v.array(action)),
    }),
  ),
  /** What the running check is doing. */
  status: v.optional(bilingual),
  showsRun: v.boolean(),
  marks: v.optional(marks),
  /** The command that returns to the page after a reload. With a `title`, Continue in the Home view runs it too. */
  reopening: v.optional(v.object({ command: v.string(), target: v.looseObject({}), title: v.optional(bilingual) })),
});
export type PracticePage = v.InferOutput<typeof practicePage>;
