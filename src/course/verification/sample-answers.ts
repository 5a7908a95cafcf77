/**
 * What learners might hand in, kept in a lab's `answers/right`, `wrong` and `searched`: whole files (`.ts`), or changes of the
 * solution (`.diff`, as `diff -u` writes them).
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname, join, parse, resolve } from 'node:path';
import { applyPatch } from 'diff';
import { readUserFileSync } from '../../platform/files/size-limits.ts';
import { decodeText } from '../../platform/files/text-encoding.ts';
import { labFixturesFolder, labsFolder } from '../../platform/package-paths.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import type { Lab } from '../lab.ts';

export interface Answer {
  /** 'wrong/fixed-value' */
  readonly id: string;
  readonly kind: 'right' | 'wrong';
  /** Absolute path. */
  readonly file: string;
}

export function answersOf(lab: Lab): Answer[] {
  return (['right', 'wrong'] as const).flatMap((kind) => answersIn(lab, kind, kind));
}

/** Wrong ones that a search has to find; no scene need. */
export function searchedAnswersOf(lab: Lab): Answer[] {
  return answersIn(lab, 'searched', 'wrong');
}

function answersIn(lab: Lab, group: string, kind: Answer['kind']): Answer[] {
  const folder = join(lab.folder ?? join(labFixturesFolder, lab.id), 'answers', group);
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => /^[^.].*\.(ts|diff)$/.test(name)) : [];
  return names.sort().map((name) => ({ id: `${group}/${parse(name).name}`, kind, file: join(folder, name) }));
}

/** The code of a file, or that of the solution with this change. @throws HumanError 'unfit-answer' */
export function sourceOf(lab: Lab, file: string): string {
  if (!isChange(file)) return read(file);
  const solution = solutionOf(lab);
  const before = read(solution);
  const after = changed(before, read(file));
  if (after !== false && after !== before) return after;
  const command = `diff -u ${basename(solution)} answer.ts`;
  throw new HumanError(
    'unfit-answer',
    text(`${file} is no change of the solution as it is now.`, `${file} 无法应用到现在的参考答案上。`),
    text(`Make it anew: ${command}`, `请重新生成：${command}`),
  );
}

/**
 * Calls `use` with a runnable file. Patched solutions and built-in answers are written to a hidden file beside the solution,
 * so that their imports resolve and recordings contain no absolute paths.
 * @throws HumanError 'unfit-answer'
 */
export async function withAnswerFile<T>(lab: Lab, file: string, use: (file: string) => Promise<T>): Promise<T> {
  if (!isChange(file) && !file.startsWith(labFixturesFolder)) return use(file);
  const solution = solutionOf(lab);
  const whole = join(dirname(solution), `.${basename(dirname(file))}.${parse(file).name}${extname(solution)}`);
  const source = sourceOf(lab, file);
  // What is there already may be a link that leads elsewhere.
  rmSync(whole, { force: true });
  writeFileSync(whole, source, { flag: 'wx' });
  try {
    return await use(whole);
  } finally {
    rmSync(whole, { force: true });
  }
}

const isChange = (file: string): boolean => file.endsWith('.diff');
const solutionOf = ({ exercise }: Lab): string => resolve(labsFolder, exercise.solution);
const read = (file: string): string => decodeText(readUserFileSync(file), file).replaceAll('\r\n', '\n');

function changed(source: string, change: string): string | false {
  try {
    return applyPatch(source, change);
  } catch {
    // It is no diff, or one of several files.
    return false;
  }
}
