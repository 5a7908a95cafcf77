/** The names of faults and triggers in JSON output, command arguments and stored results. */

import type { Text } from '../text/text.ts';
import { type FaultCaseId, type FaultKind, faultCases, faults } from './faults.ts';

export type PublishedCaseName = (typeof faultCases)[FaultCaseId]['name'];

/** The label of each fault case, by its published name. */
export const caseLabels = Object.fromEntries(
  Object.values(faultCases).map(({ name, label }) => [name, label]),
) as Readonly<Record<PublishedCaseName, Text>>;
export const publishedCaseNames = Object.keys(caseLabels) as readonly PublishedCaseName[];

/** Maps internal trigger names to published names. Triggers that are not listed keep their internal names. */
const triggerNames: Readonly<Record<string, string>> = { 'crash-point': 'stands', 'other-succeeds': 'others' };

interface ScheduledFault {
  readonly kind: FaultKind;
  readonly target: string;
  readonly from: { readonly when: string };
  readonly until?: { readonly most: number; readonly moment?: ScheduledFault['from']; readonly sever?: true };
}

type PublishedFault = { kind: string; target: string; from: object; until?: object };

/** Converts a scheduled fault to the format used in a search result's `faults` field. */
export function toPublishedFault({ kind, target, from, until, ...options }: ScheduledFault): PublishedFault {
  const publish = (trigger: typeof from): object => ({ ...trigger, when: triggerNames[trigger.when] ?? trigger.when });
  if (!until) return { kind, target, from: publish(from), ...options };
  const { sever, ...limits } = until;
  const end = { ...limits, ...(limits.moment && { moment: publish(limits.moment) }) };
  return { kind: (sever && faults[kind].severed?.name) ?? kind, target, from: publish(from), until: end, ...options };
}
