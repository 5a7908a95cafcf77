/** Test cases for the fault search. Each case specifies the code to test and whether the search must find a failure. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import type { Lab } from '../../src/course/lab.ts';
import { type Answer, answersOf, searchedAnswersOf } from '../../src/course/verification/sample-answers.ts';
import { labsFolder } from '../../src/platform/package-paths.ts';

export interface SearchCase extends Pick<Answer, 'id' | 'kind'> {
  /** The absolute path of the code to test. If omitted, `id` identifies one of the lab's built-in clients. */
  readonly file?: string;
}

/**
 * Returns a lab's test cases for the fault search. The sample solutions in `searched/` come first. They are followed by
 * the correct implementations: the built-in solution, the reference implementation and the samples in `right/`.
 */
export function searchCasesOf(lab: Lab): SearchCase[] {
  return [
    ...searchedAnswersOf(lab),
    { id: 'solution', kind: 'right', file: join(labsFolder, lab.exercise.solution) },
    ...lab.clients.filter(({ id }) => id === 'reference').map(({ id }): SearchCase => ({ id, kind: 'right' })),
    ...answersOf(lab).filter(({ kind }) => kind === 'right'),
  ];
}

const sampleSize = 3;

/**
 * Returns the files of a few `searched` sample solutions from labs whose servers start quickly. The same seed selects
 * the same files.
 */
export function sampleOfAnswers(labs: readonly Lab[], seed: string): string[] {
  return labs
    .filter(({ services }) => services.every(({ kind }) => kind === 'redis' || kind === 'postgres'))
    .flatMap((lab) =>
      searchedAnswersOf(lab).map(({ id, file }) => ({ file, rank: hash('sha256', `${seed} ${lab.id} ${id}`) })),
    )
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, sampleSize)
    .map(({ file }) => file);
}
