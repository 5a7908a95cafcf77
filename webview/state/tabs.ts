/** The views of a run that the user can switch between. */
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';

export const tabs = ['sequence', 'timeline', 'commands', 'compare'] as const;
export type Tab = (typeof tabs)[number];

/** Locks depend on durations, which a timeline shows best. The other labs depend on the order of events. */
export function defaultTab(lab: LabInfo | null): 'sequence' | 'timeline' {
  return lab && lab.track !== 'locks' ? 'sequence' : 'timeline';
}

export function availableTabs(lab: LabInfo | null, canCompare: boolean): Tab[] {
  return tabs.filter((tab) => (tab === 'sequence' ? defaultTab(lab) === tab : tab !== 'compare' || canCompare));
}
