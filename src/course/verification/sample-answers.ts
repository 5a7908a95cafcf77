/**
 * Loads sample solutions, which imitate code that learners might write. The samples are stored in a lab's
 * `answers/right`, `answers/wrong` and `answers/searched` folders. Each sample is either a complete file (`.ts`) or a
 * patch against the lab's solution (`.diff`, in `diff -u` format).
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join, parse, resolve } from 'node:path';
import { applyPatch } from 'diff';
import { readUserFileSync } from '../../common/platform/files/size-limits.ts';
import { decodeText } from '../../common/platform/files/text-encoding.ts';
import { labFixturesFolder, labsFolder } from '../../common/platform/package-paths.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Lab } from '../lab.ts';

export interface Answer {
  /** The group and file name, such as 'wrong/fixed-value'. */
  readonly id: string;
  readonly kind: 'right' | 'wrong';
  /** Absolute path. */
  readonly file: string;
}

export function answersOf(lab: Lab): Answer[] {
  return (['right', 'wrong'] as const).flatMap((kind) => answersIn(lab, kind, kind));
}

/** Returns the incorrect sample solutions that the fault search must catch. They may pass every scene. */
export function searchedAnswersOf(lab: Lab): Answer[] {
  return answersIn(lab, 'searched', 'wrong');
}

function answersIn(lab: Lab, group: string, kind: Answer['kind']): Answer[] {
  const folder = join(lab.folder ?? join(labFixturesFolder, lab.id), 'answers', group);
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => /^[^.].*\.(ts|diff)$/.test(name)) : [];
  return names.sort().map((name) => ({ id: `${group}/${parse(name).name}`, kind, file: join(folder, name) }));
}

/**
 * Returns the file's source code or, for a patch, the patched solution.
 * @throws HumanError 'unfit-answer' if the patch does not apply or changes nothing.
 */
export function sourceOf(lab: Lab, file: string): string {
  if (!isPatch(file)) return read(file);
  const solution = solutionOf(lab);
  const before = read(solution);
  const after = tryPatch(before, read(file));
  if (after !== false && after !== before) return after;
  const command = `diff -u ${basename(solution)} answer.ts`;
  throw new HumanError(
    'unfit-answer',
    text(`The patch ${file} does not apply to the current solution.`, `${file} 无法应用到现在的参考答案上。`),
    text(`Regenerate it: ${command}`, `请重新生成：${command}`),
  );
}

/**
 * Calls `use` with the path to a runnable sample solution. Patched and built-in samples are first written to a hidden
 * file next to the lab's solution. That location lets their imports resolve and keeps absolute paths out of recordings.
 * @throws HumanError 'unfit-answer'
 */
export async function withAnswerFile<T>(lab: Lab, file: string, use: (file: string) => Promise<T>): Promise<T> {
  if (!isPatch(file) && !file.startsWith(labFixturesFolder)) return use(file);
  const solution = solutionOf(lab);
  const runnable = join(dirname(solution), `.${basename(dirname(file))}.${parse(file).name}${extname(solution)}`);
  const source = sourceOf(lab, file);
  // Remove any existing file first, because it could be a symbolic link.
  rmSync(runnable, { force: true });
  try {
    writeFileSync(runnable, source, { flag: 'wx' });
    return await use(runnable);
  } finally {
    rmSync(runnable, { force: true });
  }
}

const isPatch = (file: string): boolean => file.endsWith('.diff');
const solutionOf = ({ exercise }: Lab): string => resolve(labsFolder, exercise.solution);
const read = (file: string): string => decodeText(readUserFileSync(file), file).replaceAll('\r\n', '\n');

function tryPatch(source: string, patch: string): string | false {
  try {
    return applyPatch(source, patch);
  } catch {
    // The patch is malformed or covers several files.
    return false;
  }
}
