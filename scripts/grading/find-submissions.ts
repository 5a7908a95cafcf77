/** Resolves the arguments of `npm run grade` to solutions. */
import { globSync, statSync } from 'node:fs';
import { basename, resolve, sep } from 'node:path';
import type { Lab } from '../../src/course/lab.ts';
import { answersOf } from '../../src/course/verification/sample-answers.ts';
import { sceneOnlyMistakes } from '../../test/fixtures/scene-only-mistakes.ts';
import { caseOfFile, searchCasesOf } from '../../test/support/search/search-cases.ts';
import type { Submission } from './grade-batch.ts';

/**
 * Returns the solutions in a folder or file. For a lab ID or `all`, returns the bundled solutions instead.
 * A file belongs to the lab whose ID appears last in its path.
 * @param searchOnly whether to omit the bundled solutions whose mistakes only a scene detects
 * @throws Error if the argument selects nothing, or if a file's path contains no lab ID.
 */
export function findSubmissions(argument: string, labs: readonly Lab[], searchOnly = false): Submission[] {
  const named = labs.filter(({ id }) => argument === id || argument === 'all');
  if (named.length > 0) return named.flatMap((lab) => bundledSolutions(lab, searchOnly));
  const stats = statSync(argument, { throwIfNoEntry: false });
  if (!stats) throw new Error(`${argument} is not a lab, a folder or a file.`);
  const files = stats.isDirectory() ? solutionFiles(argument) : [resolve(argument)];
  if (files.length === 0) throw new Error(`${argument} has no solutions in a folder named wrong, searched or right.`);
  return files.map((file) => {
    const lab = file
      .split(sep)
      .flatMap((part) => labs.filter(({ id }) => id === part))
      .at(-1);
    if (!lab) throw new Error(`The path ${file} contains no lab ID. Move the file to <lab>/wrong or <lab>/right.`);
    return { ...caseOfFile(file), lab };
  });
}

function bundledSolutions(lab: Lab, searchOnly: boolean): Submission[] {
  const omitted = sceneOnlyMistakes.flatMap((mistake) => (searchOnly && mistake.lab === lab.id ? mistake.answers : []));
  const wrong = answersOf(lab).filter(({ id, kind }) => kind === 'wrong' && !omitted.includes(basename(id)));
  return [...wrong, ...searchCasesOf(lab)].map((subject) => ({ ...subject, lab }));
}

function solutionFiles(folder: string): string[] {
  return globSync('**/*.{ts,diff,go,java,py}', { cwd: folder })
    .map((file) => resolve(folder, file))
    .filter((file) => /[/\\](wrong|searched|right)[/\\][^/\\]+$/.test(file))
    .sort();
}
