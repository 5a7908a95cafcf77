/** The scene that the walkthrough and the sample workspace's README use to introduce the extension. */
import type { LabState } from '../../common/protocol/panel-state.ts';

export const walkthroughScene = { lab: 'redis-lock', scene: 'wrong-release' } as const;

/** Returns the scene at which a lab starts until it has been run, or '' if the lab starts at its first scene. */
export function initialScene(lab: string, results: Readonly<LabState['results']>): string {
  return lab === walkthroughScene.lab && results.length === 0 ? walkthroughScene.scene : '';
}

/** Returns whether the reference client has passed the walkthrough's scene. */
export function referencePassed({ lab, results }: Pick<LabState, 'lab' | 'results'>): boolean {
  const result = results.find(({ scene, client }) => scene === walkthroughScene.scene && client === 'reference');
  return lab?.id === walkthroughScene.lab && result?.outcome === 'holds';
}
