/** The report on all scenarios of a service file, as the panel, the terminal and a shared page show it. */
import * as v from 'valibot';
import { bilingual } from '../text-schema.ts';
import { citedStatement, damages, offendingRows } from './evidence.ts';

const reportedFinding = v.object({
  damage: v.picklist(damages),
  /** The scenarios that have failed for this cause. The evidence is from the first. */
  scenarios: v.array(v.string()),
  /** Set if it is a difference to review, because the user has not accepted its invariant. */
  proposed: v.optional(v.boolean()),
  /** Set if all of its regression tests are marked as known failures. */
  isKnown: v.optional(v.boolean()),
  headline: bilingual,
  rows: v.optional(offendingRows),
  statements: v.array(v.pick(citedStatement, ['caption', 'text'])),
  fault: v.optional(bilingual),
  advice: v.optional(bilingual),
  /** The name and line of the source file, such as 'OrderService.java:52'. */
  source: v.optional(v.string()),
});
export type ReportedFinding = v.InferOutput<typeof reportedFinding>;

export const serviceReport = v.object({
  /** The worst damage comes first. Reasons refer to a finding by its position, counted from 1. */
  findings: v.array(reportedFinding),
  endpoints: v.array(
    v.object({ name: v.string(), result: v.picklist(['failed', 'untested', 'passed']), reason: bilingual }),
  ),
  notes: v.array(bilingual),
});
export type ServiceReport = v.InferOutput<typeof serviceReport>;
