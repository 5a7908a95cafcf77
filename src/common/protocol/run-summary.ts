/** A run's result in the terms of the lab's domain, such as customers, orders and balances. */
import * as v from 'valibot';
import { bilingual } from './text-schema.ts';

/** The `index` of a history event. */
const eventIndex = v.pipe(v.number(), v.integer(), v.minValue(0));

export const comparedValue = v.object({
  /** The value's name, such as "Ann's balance". */
  label: bilingual,
  before: bilingual,
  after: bilingual,
  /** The value that correct code would have produced. */
  expected: bilingual,
  /** Whether `after` violates the expectation. */
  wrong: v.boolean(),
});
export type ComparedValue = v.InferOutput<typeof comparedValue>;

export const missingCall = v.object({
  /** The process that should have made the call. */
  from: v.string(),
  /** The process or server that should have received the call. */
  to: v.string(),
  /** The call's name, such as "refund 25.00". */
  label: bilingual,
  /** The `index` of the event after which the call was due. */
  after: eventIndex,
});
export type MissingCall = v.InferOutput<typeof missingCall>;

const statementResult = v.object({ text: bilingual, tone: v.picklist(['plain', 'waited', 'failed', 'wrong']) });

/** The results of one schedule on several servers. Each row has one result for each server. */
const sideBySide = v.object({
  servers: v.array(v.string()),
  rows: v.array(v.object({ process: v.string(), statement: bilingual, results: v.array(statementResult) })),
});
export type SideBySide = v.InferOutput<typeof sideBySide>;

export const runSummary = v.object({
  /** The headline. */
  consequence: bilingual,
  /** Why the run failed, or what protected it. */
  explanation: bilingual,
  /** Whether the run passed despite a flaw that the history shows. */
  lucky: v.optional(v.boolean()),
  /** The `index` of the event that did or prevented the damage. */
  decisive: v.optional(eventIndex),
  /** The `index` of each other cited event. */
  evidence: v.array(eventIndex),
  /** The calls that correct code would have made. */
  missing: v.pipe(v.array(missingCall), v.maxLength(20)),
  /** The values that the verdict depends on. */
  values: v.pipe(v.array(comparedValue), v.maxLength(20)),
  /** Each statement's `results`, if one schedule ran on several `servers`. */
  sideBySide: v.optional(sideBySide),
});
export type RunSummary = v.InferOutput<typeof runSummary>;
