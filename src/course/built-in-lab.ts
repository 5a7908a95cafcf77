/** Defines a built-in lab, whose files follow the naming conventions of `src/labs/<id>/`. */

import { solutionClient } from '../common/protocol/client-ids.ts';
import { type Text, text } from '../common/text/text.ts';
import type { Lab, Scene } from './lab.ts';

interface BuiltInClient {
  readonly id: string;
  readonly title: Text;
  /** The file to run, in the lab's folder. Defaults to `<id>.ts`. */
  readonly file?: string;
  /** A file in `src/patterns/` to show instead of the client that wraps it. */
  readonly pattern?: string;
}

export interface BuiltInScene extends Omit<Scene, 'expect'> {
  /** The IDs of the clients that are expected to fail the scene. All other clients are expected to pass. */
  readonly failing?: readonly string[];
}

interface BuiltInLab extends Omit<Lab, 'clients' | 'exercise' | 'scenes'> {
  readonly clients: readonly BuiltInClient[];
  readonly scenes: readonly BuiltInScene[];
}

export const naiveClient: BuiltInClient = { id: 'naive', title: text('naive', '朴素写法') };
export const referenceClient: BuiltInClient = { id: 'reference', title: text('reference', '参考实现') };
const solution: BuiltInClient = { id: solutionClient, title: text('solution', '参考答案') };

interface SceneFactory<Shared extends keyof BuiltInScene> {
  (scene: Omit<BuiltInScene, Shared> & Partial<BuiltInScene>): BuiltInScene;
  readonly defaults: Pick<BuiltInScene, Shared>;
}

/** Returns a function that completes a scene with the settings that a lab's scenes share. */
export function sceneFactory<Shared extends keyof BuiltInScene>(
  defaults: Pick<BuiltInScene, Shared>,
): SceneFactory<Shared> {
  return Object.assign((scene: Partial<BuiltInScene>) => ({ ...defaults, ...scene }) as BuiltInScene, { defaults });
}

export function defineLab(lab: BuiltInLab): Lab {
  const clients = [...lab.clients, solution].map(({ id, title, file = `${id}.ts`, pattern }) => ({
    id,
    title,
    file: `${lab.id}/${file}`,
    ...(pattern && { shown: `../patterns/${pattern}` }),
  }));
  const scenes = lab.scenes.map(({ failing = [], ...scene }) => ({
    ...scene,
    expect: Object.fromEntries(
      clients.map(({ id }) => [id, scene.beyond || failing.includes(id) ? 'violated' : 'holds'] as const),
    ),
  }));
  return { ...lab, clients, scenes, exercise: { file: `${lab.id}/exercise.ts`, solution: `${lab.id}/solution.ts` } };
}
