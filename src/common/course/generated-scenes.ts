import type { LabInfo } from '../protocol/catalogue.ts';
import type { RunHeader } from '../protocol/history.ts';
import { foundChallengeText } from '../protocol/step/found-failure.ts';
import { foundChallengeId, sceneOfChallenge } from '../protocol/step/moves.ts';
import { failureSceneInfo, faultCaseSceneInfo } from '../verdicts/search-summary.ts';

/** Adds the scene of a run from the fault search or from step mode, which the catalog does not list. */
export function withSceneOf(lab: LabInfo, { scene, processes }: RunHeader): LabInfo {
  if (lab.scenes.some(({ id }) => id === scene)) return lab;
  const stepped = [...(lab.challenges ?? []), { id: foundChallengeId, ...foundChallengeText }].map(
    ({ id, title, setup }) => ({ id: sceneOfChallenge(id), title, text: setup, processes }),
  );
  const generated = [failureSceneInfo(processes), faultCaseSceneInfo(processes), ...stepped];
  return { ...lab, scenes: [...lab.scenes, ...generated.filter(({ id }) => id === scene)] };
}
