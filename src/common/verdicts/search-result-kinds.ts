/** The result that each outcome of a scenario's search counts as. */
import type { AppReport } from '../protocol/app/panel-report.ts';
import type { ResultKind } from './three-results.ts';

export const searchResultKinds: Readonly<Record<AppReport['searches'][number]['outcome'], ResultKind>> = {
  violated: 'failed',
  proposed: 'undecided',
  unconfirmed: 'undecided',
  unknown: 'undecided',
  holds: 'passed',
};
