import type { Checker } from '../engine/plan.ts';
import type { Participant } from '../engine/processes/process-spec.ts';
import type { SearchPlan, SearchSpace } from '../engine/search/search-plan.ts';

/** How a lab's code is searched. `searchPlanOf` turns it into a plan for the engine. */
export interface LabSearch extends SearchSpace, Pick<SearchPlan, 'sharing' | 'watch'> {
  readonly processes: readonly Participant[];
  readonly run: SearchPlan['workload'];
  /** Must accept correct code under every fault of the search space. */
  readonly check: Checker;
}
