/** Defines a built-in lab, whose files follow the naming conventions of `src/labs/<id>/`. */

import { type Text, text } from '../common/protocol/text.ts';
import type { Lab } from './lab.ts';

interface BuiltInClient {
  readonly id: string;
  readonly title: Text;
  /** The file to run, in the lab's folder. Defaults to `<id>.ts`. */
  readonly file?: string;
  /** A file in `src/patterns/` to show instead of the client that wraps it. */
  readonly pattern?: string;
}

interface BuiltInLab extends Omit<Lab, 'clients' | 'exercise'> {
  readonly clients: readonly BuiltInClient[];
}

export const naiveClient: BuiltInClient = { id: 'naive', title: text('naive', '朴素写法') };
export const referenceClient: BuiltInClient = { id: 'reference', title: text('reference', '参考实现') };

export function defineLab(lab: BuiltInLab): Lab {
  const clients = lab.clients.map(({ id, title, file = `${id}.ts`, pattern }) => ({
    id,
    title,
    file: `${lab.id}/${file}`,
    ...(pattern && { shown: `../patterns/${pattern}` }),
  }));
  return { ...lab, clients, exercise: { file: `${lab.id}/exercise.ts`, solution: `${lab.id}/solution.ts` } };
}
