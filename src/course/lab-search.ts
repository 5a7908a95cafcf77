import type { Checker } from '../engine/plan.ts';
import type { Participant } from '../engine/processes/process-spec.ts';
import type { SearchPlan, SearchSpace } from '../engine/search/search-plan.ts';

/** A lab's fault search definition. `searchPlanOf` turns it into a plan for the engine. */
export interface LabSearch extends SearchSpace, Pick<SearchPlan, 'sharing' | 'watch'> {
  readonly processes: readonly Participant[];
  readonly run: SearchPlan['workload'];
  /** The checker, which must accept correct code under every fault in the search space. */
  readonly check: Checker;
}
