/** The order of a lesson: the idea, each scene followed by its fix and its challenges, the exercise and the recap. */
import type { LabInfo, SceneInfo } from '../protocol/catalogue.ts';
import { fixClient, mine } from '../protocol/client-ids.ts';
import type { Verdict } from '../protocol/history.ts';
import type { SceneLesson } from '../protocol/lab-lesson.ts';
import type { LessonProgress, Prediction } from '../protocol/lesson-progress.ts';
import type { Text } from '../text/text.ts';

export interface LessonStep {
  /** Stored in the learner's progress. */
  readonly id: string;
  readonly kind: 'idea' | 'scene' | 'fix' | 'challenge' | 'exercise' | 'recap';
  readonly scene?: string;
  readonly challenge?: string;
  readonly client?: string;
}

export const stepOfChallenge = (challenge: string): string => `challenge:${challenge}`;

/** Returns the lesson's steps, or an empty list if the lab has no lesson. */
export function lessonSteps({ lesson, scenes, challenges = [] }: LabInfo): LessonStep[] {
  if (!lesson) return [];
  const steps: LessonStep[] = [{ id: 'idea', kind: 'idea' }];
  // A fault search appends scenes that are not part of the lesson.
  const last = scenes.findLast((scene) => scene.lesson)?.id;
  for (const { id: scene, lesson: part } of scenes) {
    if (part) steps.push({ id: `scene:${scene}`, kind: 'scene', scene, client: part.client });
    if (part?.fix) steps.push({ id: `fix:${scene}`, kind: 'fix', scene, client: fixClient(scene) });
    for (const { id: challenge, client, follows = last } of challenges) {
      if (follows === scene) steps.push({ id: stepOfChallenge(challenge), kind: 'challenge', challenge, client });
    }
  }
  return [...steps, { id: 'exercise', kind: 'exercise', client: mine }, { id: 'recap', kind: 'recap' }];
}

/** Returns the step after a challenge, or after the last step of a scene. */
export function stepAfter(lab: LabInfo, at: { scene: string } | { challenge: string }): LessonStep | undefined {
  const steps = lessonSteps(lab);
  const index = steps.findLastIndex((step) =>
    'scene' in at ? step.scene === at.scene : step.challenge === at.challenge,
  );
  return index < 0 ? undefined : steps[index + 1];
}

/** Returns the IDs of the scenes whose steps are all complete. Challenges are optional, and belong to no scene. */
export function learnedScenes(lab: LabInfo, { done = [] }: LessonProgress): string[] {
  const steps = lessonSteps(lab);
  return lab.scenes
    .filter(({ id, lesson }) => lesson && steps.every((step) => step.scene !== id || done.includes(step.id)))
    .map(({ id }) => id);
}

/** Returns the index of the option that a verdict confirms, or undefined if the run did not answer the question. */
export function answerOf(
  { options }: SceneLesson,
  { outcome, name, incomplete }: Pick<Verdict, 'outcome' | 'name' | 'incomplete'>,
): number | undefined {
  const result = outcome === 'violated' ? name : outcome === 'holds' && !incomplete ? outcome : undefined;
  const index = options.findIndex(({ when }) => result !== undefined && when?.includes(result));
  return index < 0 ? undefined : index;
}

type Runs = readonly { readonly scene: string }[];

/** Returns whether a scene's outcome may be told: the learner has made its prediction, or has run it with any code. */
export function isRevealed({ id, lesson }: SceneInfo, results: Runs, progress?: LessonProgress): boolean {
  return !lesson || progress?.predictions?.[id] !== undefined || results.some(({ scene }) => scene === id);
}

/** Returns a scene's neutral title until it is revealed. */
export function sceneTitle(scene: SceneInfo, results: Runs, progress?: LessonProgress): Text {
  return (!isRevealed(scene, results, progress) && scene.lesson?.title) || scene.title;
}

export function isWrong({ chosen, answer }: Prediction): boolean {
  return chosen !== undefined && answer !== undefined && chosen !== answer;
}

/** Returns the lab after this one, on the core path or in the whole course. */
export function nextLab(labs: readonly LabInfo[], lab: string, corePath = false): LabInfo | undefined {
  const later = labs.slice(labs.findIndex(({ id }) => id === lab) + 1);
  return later.find(({ lesson }) => corePath && lesson?.core) ?? later[0];
}
