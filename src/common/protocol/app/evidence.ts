/** The evidence that Break My Service adds to a verdict. */
import * as v from 'valibot';
import { lesson } from '../lesson.ts';
import { outline } from '../outline.ts';
import { callStack, sourceLine } from '../source-line.ts';
import { bilingual } from '../text-schema.ts';

/** The `lab` field in the header of a history that Break My Service recorded. Its `scene` is the scenario's name. */
export const appLabId = 'my-service';

/** The operation that contains the commands that a process sends outside any request. */
export const backgroundOperation = 'background';

export const offendingRows = v.object({
  columns: v.array(v.string()),
  /** The first rows, with each value as text. */
  values: v.array(v.array(v.nullable(v.string()))),
  /** The number of rows, including those that `values` omits. */
  total: v.number(),
});
export type OffendingRows = v.InferOutput<typeof offendingRows>;

export const citedStatement = v.object({
  /** The statement's part in the failure, such as 'check' or 'missed'. */
  role: v.string(),
  /** Absent if the statement was never sent. */
  op: v.optional(v.number()),
  process: v.string(),
  /** Absent for background work. */
  request: v.optional(v.string()),
  /** The clause that introduces the statement. */
  caption: bilingual,
  /** The SQL or the command, with its parameters. Long lists and values are shortened. */
  text: v.string(),
  /** The text with its complete lists, if it differs. */
  fullText: v.optional(v.string()),
  line: v.optional(sourceLine),
  stack: v.optional(callStack),
});
export type CitedStatement = v.InferOutput<typeof citedStatement>;

/** The kinds of damage, worst first. */
export const damages = ['invariant', 'amounts', 'rows', 'values', 'errors'] as const;
export type Damage = (typeof damages)[number];

export const appFinding = v.object({
  /** The name of the violated invariant, or of the warning that `failOn` turned into a failure. */
  invariant: v.string(),
  /** The rows that a query returned, or the responses that violate a condition. */
  rows: v.optional(offendingRows),
  /** What differs from the serial orders, if they were compared. */
  damage: v.optional(v.picklist(damages)),
  /** The output of a failed command. */
  output: v.optional(v.string()),
  lesson: v.optional(lesson),
  /** The statements that led to the violation. */
  statements: v.optional(v.array(citedStatement)),
  /** What each request, delivery or job with one of those statements did. Background work has an empty name. */
  outlines: v.optional(v.array(outline)),
  /** Set if the user has not accepted the invariant. Such a finding is neither a failure nor a pass. */
  proposed: v.optional(v.literal(true)),
  /** Set if the run has yet to be replayed. Such a finding is only shown, and the scenario's next result replaces it. */
  unconfirmed: v.optional(v.literal(true)),
});
export type AppFinding = v.InferOutput<typeof appFinding>;
