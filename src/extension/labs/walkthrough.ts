/** The milestones that complete steps of the walkthrough. */
import { solutionClient } from '../../common/protocol/client-ids.ts';
import type { LabState } from '../../common/protocol/panel-state.ts';

/** Returns whether a correct client has passed a scene that another client failed. */
export function fixPassed(results: Readonly<LabState['results']>): boolean {
  const failed = results.filter(({ outcome }) => outcome === 'violated').map(({ scene }) => scene);
  return results.some(
    ({ scene, client, outcome }) =>
      outcome === 'holds' && [solutionClient, 'reference'].includes(client) && failed.includes(scene),
  );
}
