import type { Checker } from '../engine/plan.ts';
import type { Participant } from '../engine/processes/process-spec.ts';
import type { SearchPlan, SearchSpace } from '../engine/search/search-plan.ts';

/** A lab's fault search definition. `searchPlanOf` turns it into a plan for the engine. */
export interface LabSearch extends SearchSpace, Pick<SearchPlan, 'sharing' | 'watch'> {
  /** Changes a server's initial data, because generated workloads need more of it than scenes do. */
  readonly content?: ((original: string) => string) | undefined;
  readonly processes: readonly Participant[];
  readonly workload: SearchPlan['workload'];
  /** Checks each run. Correct code must pass regardless of which faults the search injects. */
  readonly check: Checker;
}
