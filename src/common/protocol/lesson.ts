/** A link to the lab that explains a problem. */
import * as v from 'valibot';

export const lesson = v.object({
  lab: v.string(),
  scene: v.string(),
  /** The client that makes the mistake, if it is not the lab's naive client. */
  client: v.optional(v.string()),
  /**
   * The heading of the guide section that explains the warning, in both the English and Chinese guides. This field is
   * set when the scene demonstrates a related problem rather than the exact cause of the warning.
   */
  heading: v.optional(v.string()),
});
export type Lesson = v.InferOutput<typeof lesson>;
