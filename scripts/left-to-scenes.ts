/** Wrong answers that a scene breaks and no search does: the table of `docs/search.md` is their only list. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './setup/places.ts';

export interface LeftToScene {
  readonly lab: string;
  readonly scene: string;
  /** 'wrong/money-first' */
  readonly answer: string;
}

export function leftToScenes(): LeftToScene[] {
  const rows = readFileSync(join(root, 'docs', 'search.md'), 'utf8').matchAll(
    /^\| `([\w-]+)` \| .+ \| `([\w-]+)` \| (.+) \|\r?$/gm,
  );
  return [...rows].flatMap(([, lab = '', scene = '', names = '']) =>
    Array.from(names.matchAll(/[\w-]+/g), ([name]) => ({ lab, scene, answer: `wrong/${name}` })),
  );
}
