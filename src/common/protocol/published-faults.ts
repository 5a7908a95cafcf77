/** The names of faults and triggers in JSON output, command arguments and stored results. They must never change. */
import { type FaultCaseId, faultCaseIds, faultCases } from './fault-cases.ts';
import type { FaultKind } from './faults.ts';
import { type ServerErrorCode, serverErrorCodes } from './server-errors.ts';
import type { Text } from './text.ts';

const errorNames = Object.fromEntries(serverErrorCodes.map((code) => [`reject:${code}`, `error-${code}`])) as {
  readonly [Code in ServerErrorCode as `reject:${Code}`]: `error-${Code}`;
};

export const publishedNames = {
  kill: 'dies',
  'freeze:long': 'stands-still',
  'freeze:short': 'pauses',
  'hold:discard-once': 'answer-lost',
  'hold:discard-repeatedly': 'answers-lost',
  'cut:discard': 'requests-lost',
  'cut:refuse': 'outage',
  'cut:short': 'silence',
  'cut:until-expiry': 'edge-silence',
  'cut:long': 'long-silence',
  'clock-ahead': 'clock-ahead',
  'clock-behind': 'clock-behind',
  'cut:server': 'cut-off',
  'kill:under-load': 'crash-under-load',
  'kill:unsent': 'crash-before-send',
  stop: 'overtaken',
  'freeze:failover': 'failover',
  'freeze:overtaken': 'paused-and-overtaken',
  'hold:discard-late': 'response-lost-late',
  'reject:repeatedly': 'repeated-errors',
  'time-skip': 'time-skip',
  'stop:long': 'long-delay',
  ...errorNames,
} as const satisfies Record<FaultCaseId, string>;

export type PublishedCaseName = (typeof publishedNames)[FaultCaseId];
export const publishedCaseNames: readonly PublishedCaseName[] = Object.values(publishedNames);

/** The label of each fault case, by its published name. */
export const caseLabels = Object.fromEntries(
  faultCaseIds.map((id) => [publishedNames[id], faultCases[id].label]),
) as Readonly<Record<PublishedCaseName, Text>>;

/** Maps internal trigger names to published names. Triggers that are not listed keep their internal names. */
const triggerNames: Readonly<Record<string, string>> = { 'crash-point': 'stands', 'other-succeeds': 'others' };
const severedKinds: Partial<Record<FaultKind, string>> = { hold: 'lose', cut: 'drop' };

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
  return { kind: (sever && severedKinds[kind]) ?? kind, target, from: publish(from), until: end, ...options };
}
