import type { Participant } from '../participants.ts';
import type { Checker } from '../plan.ts';
import type { SearchPlan, SearchSpace } from './search-plan.ts';

/** How a lab's code is searched. `searchPlanOf` turns it into a plan for the engine. */
export interface Workload extends SearchSpace, Pick<SearchPlan, 'sharing' | 'watch'> {
  readonly processes: readonly Participant[];
  readonly play: SearchPlan['workload'];
  /** Must accept correct code under every fault of the search space. */
  readonly judge: Checker;
}
