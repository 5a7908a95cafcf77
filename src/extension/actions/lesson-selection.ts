/** Translates the steps of a lesson into what the panel selects. */
import { existsSync } from 'node:fs';
import { builtInClient } from '../../common/course/client-choices.ts';
import { type LessonStep, lessonSteps } from '../../common/course/lesson-steps.ts';
import { exerciseFile } from '../../common/platform/files/exercise-paths.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { LessonProgress } from '../../common/protocol/lesson-progress.ts';
import type { Choice } from '../labs/window-session.ts';
import { savedPlay } from '../step/play.ts';
import type { Host } from './host.ts';

/** Saves a step as the one at which the lesson continues, and returns its selection. */
export async function enterStep(host: Host, lab: LabInfo, step: LessonStep): Promise<Choice> {
  // A run completes the other steps.
  const read = step.kind === 'recap' ? ['recap'] : host.session.chosenIn(lab).page === 'idea' ? ['idea'] : [];
  await host.learning.changeLab(lab.id, ({ done = [] }) => ({ step: step.id, done: [...new Set([...done, ...read])] }));
  return choiceAt(host, lab, step, (await host.learning.read()).labs[lab.id]);
}

/** Returns the selection at which the learner left a lesson. It is empty if the lab has no lesson. */
export async function resumeLesson(host: Host, lab: LabInfo): Promise<Choice> {
  const play = savedPlay(host.workspaceState, lab);
  if (play) return { page: 'challenge', challenge: play.challenge, client: play.client };
  const progress = (await host.learning.read()).labs[lab.id];
  const steps = lessonSteps(lab);
  let step = steps.find(({ id }) => id === progress?.step) ?? steps[0];
  if (step?.kind === 'exercise') {
    const workspace = await host.exercises.workspace(lab).catch(() => undefined);
    const mine = workspace && exerciseFile(workspace, lab.id);
    if (mine && existsSync(mine)) return { client: step.client, mine };
    // The exercise was opened in another workspace. Starting a lab must not create files in this one.
    step = steps.findLast(({ scene }) => scene);
  }
  return step ? choiceAt(host, lab, step, progress) : {};
}

/** Returns a scene's first step, unless the learner is running their own code or a library through the scenes. */
export function stepOfScene({ session }: Host, lab: LabInfo, scene: string): LessonStep | undefined {
  const isBuiltIn = builtInClient(lab, session.state.client);
  return isBuiltIn || session.state.page ? lessonSteps(lab).find((step) => step.scene === scene) : undefined;
}

function choiceAt(
  { session }: Host,
  lab: LabInfo,
  { kind, scene, client, challenge }: LessonStep,
  progress: LessonProgress = {},
): Choice {
  if (kind === 'exercise') return { client };
  if (kind === 'challenge') return { client, page: kind, challenge };
  if (kind === 'idea') return { scene: lab.scenes[0]?.id, client: lab.scenes[0]?.lesson?.client, page: kind };
  if (kind !== 'scene') return { scene, client, page: kind };
  const hasRun = session.resultsOf(lab.id).some((one) => one.scene === scene && one.client === client && one.expected);
  const isAnswered = progress.predictions?.[scene ?? '']?.answer !== undefined;
  return { scene, client, page: hasRun || isAnswered ? null : 'question' };
}
