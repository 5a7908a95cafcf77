/** The actions that move a learner through a lesson. */

import { lessonSteps } from '../../common/course/lesson-steps.ts';
import type { ExerciseLanguage } from '../../common/protocol/exercise-languages.ts';
import { preferLanguage } from '../editor/code-language.ts';
import { findLab } from '../labs/catalogue.ts';
import { stepMode } from '../step/step-mode.ts';
import type { Host } from './host.ts';
import { currentLab, leaveReplay, selectAndShow, setSelection, startLab } from './lab-actions.ts';
import { enterStep } from './lesson-selection.ts';
import { pickClient } from './quick-picks.ts';
import { runScene } from './run-scene.ts';
import { showCode } from './show-code.ts';

/** Opens a step of a lesson, or else the step at which the learner left it. */
export async function openStep(host: Host, labId: string, stepId?: string): Promise<void> {
  const lab = findLab(await host.catalogue(), labId);
  const step = lessonSteps(lab).find(({ id }) => id === stepId);
  await leaveReplay(host);
  const choice = step && (await enterStep(host, lab, step));
  if (step?.challenge) return stepMode(host).open(lab, { challenge: step.challenge });
  if (choice && host.session.state.lab?.id === labId) await selectAndShow(host, choice);
  else await startLab(host, labId, choice);
  if (step?.kind !== 'exercise') return;
  await host.viewer.closeLabCode();
  // The panel shows the task, which is also the file's header.
  await host.viewer.showImplementation(await host.exercises.ensure(lab));
}

/** Saves the learner's prediction, and starts the run that answers it. */
export async function predict(host: Host, chosen: number): Promise<void> {
  const { lab, scene, client, page } = host.session.state;
  if (!lab || page !== 'question') return;
  setSelection(host, { scene, client });
  await host.learning.changeLab(lab.id, ({ predictions }) => ({
    predictions: { ...predictions, [scene]: { ...predictions?.[scene], chosen } },
  }));
  await runScene(host, { lab: lab.id, scene, client });
}

/** Asks a scene's question again. */
export async function retryPrediction(host: Host, lab: string, scene: string): Promise<void> {
  const client = findLab(await host.catalogue(), lab).scenes.find(({ id }) => id === scene)?.lesson?.client;
  if (client) await startLab(host, lab, { scene, client, page: 'question' });
}

export async function chooseClient(host: Host): Promise<void> {
  const client = await pickClient(currentLab(host), host.session.state.client);
  if (!client) return;
  await (host.session.state.page === 'challenge' ? stepMode(host).tryOn(client) : selectAndShow(host, { client }));
}

export async function setCodeLanguage(host: Host, language: ExerciseLanguage): Promise<void> {
  await preferLanguage(language);
  const { lab } = host.session.state;
  if (lab) await showCode(host, lab, host.session.chosen);
}
