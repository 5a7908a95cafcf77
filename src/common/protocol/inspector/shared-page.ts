import type { Inspection } from './state.ts';

/** The data in a shared Inspector page. */
export interface SharedInspection {
  readonly inspection: Inspection;
  readonly includesValues: boolean;
}

/** The ID of the element that holds the {@link SharedInspection}. */
export const sharedInspectionId = 'inspection';
