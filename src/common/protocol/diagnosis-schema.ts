/** The stored form of a diagnosis. It is separate so that activation can format one without loading the schemas. */
import * as v from 'valibot';
import { bilingual } from './text-schema.ts';

const count = v.pipe(v.number(), v.integer(), v.minValue(0));

export const diagnosis = v.object({
  /** The faults that were injected. */
  fault: bilingual,
  /** What the code did in response, as recorded in the history. */
  reaction: bilingual,
  /** What to change. Present only if the history shows the mistake that the advice addresses. */
  advice: v.optional(bilingual),
  /** The number of replays, and the number that reproduced the failure. Both are 0 if the run was not replayed. */
  replays: v.object({ of: count, failed: count }),
});
