/** Translates the steps of a lesson into what the panel selects. */
import { existsSync } from 'node:fs';
import { builtInClient } from '../../common/course/client-choices.ts';
import { reviewIn } from '../../common/course/code-reviews.ts';
import { exerciseScenes } from '../../common/course/exercise-results.ts';
import { type LessonStep, lessonSteps } from '../../common/course/lesson-steps.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { LessonProgress } from '../../common/protocol/lesson-progress.ts';
import { exerciseFile } from '../../common/workspace/exercise-paths.ts';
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
  const challenge = savedChallenge(host, lab);
  if (challenge) return challenge;
  const progress = (await host.learning.read()).labs[lab.id];
  const steps = lessonSteps(lab);
  let step = steps.find(({ id }) => id === progress?.step) ?? steps[0];
  if (step?.kind === 'exercise') {
    const own = await resumeAt(host, lab, choiceAt(host, lab, step));
    if (own) return own;
    // The exercise was opened in another workspace. Starting a lab must not create files in this one.
    step = steps.findLast(({ scene }) => scene);
  }
  return step ? choiceAt(host, lab, step, progress) : {};
}

function savedChallenge(host: Host, lab: LabInfo, client?: string): Choice | undefined {
  const play = savedPlay(host.workspaceState, lab, client);
  return play && { page: 'challenge', challenge: play.challenge, client: play.client };
}

/** Returns a saved selection, or undefined if its exercise or its moves are gone. */
export async function resumeAt(
  host: Host,
  lab: LabInfo,
  saved: Pick<Choice, 'scene' | 'client' | 'page'>,
): Promise<Choice | undefined> {
  const { scene, client, page } = saved;
  if (page === 'challenge') return savedChallenge(host, lab, client);
  if (reviewIn(lab, client)) return { client };
  if (client !== mine) return { scene, client, page };
  const workspace = await host.exercises.workspace(lab).catch(() => undefined);
  const file = workspace && exerciseFile(workspace, lab.id);
  return file && existsSync(file) ? { scene, client, page, mine: file } : undefined;
}

/** Returns the selected scene if the exercise requires it, or else the first scene that it requires. */
export function exerciseScene({ session }: Host, lab: LabInfo): string | undefined {
  const required = exerciseScenes(lab);
  return (required.find(({ id }) => id === session.chosenIn(lab).scene) ?? required[0])?.id;
}

/** Returns a scene's first step, unless the learner is running their own code or a library through the scenes. */
export function stepOfScene({ session }: Host, lab: LabInfo, scene: string): LessonStep | undefined {
  const isBuiltIn = builtInClient(lab, session.state.client);
  return isBuiltIn || session.state.page ? lessonSteps(lab).find((step) => step.scene === scene) : undefined;
}

function choiceAt(
  host: Host,
  lab: LabInfo,
  { kind, scene, client, challenge }: LessonStep,
  progress: LessonProgress = {},
): Choice {
  if (kind === 'exercise') return { client, scene: exerciseScene(host, lab) };
  if (kind === 'challenge') return { client, page: kind, challenge };
  if (kind === 'idea') return { scene: lab.scenes[0]?.id, client: lab.scenes[0]?.lesson?.client, page: kind };
  if (kind !== 'scene') return { scene, client, page: kind };
  const hasRun = host.session
    .resultsOf(lab.id)
    .some((one) => one.scene === scene && one.client === client && one.expected);
  const isAnswered = progress.predictions?.[scene ?? '']?.answer !== undefined;
  return { scene, client, page: hasRun || isAnswered ? null : 'question' };
}
