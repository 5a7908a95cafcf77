/** Test cases for the fault search. Each case specifies the code to test and whether the search must find a failure. */
import { hash } from 'node:crypto';
import { globSync } from 'node:fs';
import { basename, dirname, join, parse } from 'node:path';
import { labFixturesFolder, labsFolder } from '../../../src/common/platform/package-paths.ts';
import type { Lab } from '../../../src/course/lab.ts';
import { type Answer, answersOf, searchedAnswersOf } from '../../../src/course/verification/sample-answers.ts';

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
    ...programSamplesOf(lab, 'searched'),
    { id: 'solution', kind: 'right', file: join(labsFolder, lab.exercise.solution) },
    ...lab.clients.filter(({ id }) => id === 'reference').map(({ id }): SearchCase => ({ id, kind: 'right' })),
    ...answersOf(lab).filter(({ kind }) => kind === 'right'),
    ...programSamplesOf(lab, 'right'),
  ];
}

/** Returns the samples in Go, Java and Python. They have no recordings, and `dlab verify` does not run them. */
export function programSamplesOf(lab: Lab, group: 'right' | 'searched'): SearchCase[] {
  return globSync(join(labFixturesFolder, lab.id, 'answers', group, '*.{go,java,py}'))
    .sort()
    .map(caseOfFile);
}

/** Returns the test case for a file. A file is expected to fail if its folder is named `wrong` or `searched`. */
export function caseOfFile(file: string): SearchCase {
  const group = basename(dirname(file));
  return { id: `${group}/${parse(file).name}`, kind: ['wrong', 'searched'].includes(group) ? 'wrong' : 'right', file };
}

/** Selects up to `size` items by hashing their names, so that adding an item changes at most one of the selections. */
export function seededSample<T>(items: readonly T[], size: number, seed: string, nameOf: (item: T) => string): T[] {
  return items
    .map((item) => ({ item, rank: hash('sha256', `${seed} ${nameOf(item)}`) }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, size)
    .map(({ item }) => item);
}
