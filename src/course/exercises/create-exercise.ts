/** Puts a lab's exercise into a workspace: the file as it is given, and beside it what makes it TypeScript. */

import { constants, existsSync } from 'node:fs';
import { copyFile, mkdir, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, extname, join, resolve } from 'node:path';
import { exerciseFile, exerciseFolder } from '../../platform/files/exercise-paths.ts';
import { extensionOf } from '../../platform/programming-languages.ts';
import type { LabInfo } from '../../protocol/catalogue.ts';
import { errorMessage, HumanError } from '../../protocol/errors.ts';
import type { Language } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';
import { commentsIn } from './comment-language.ts';
import { refreshTypes } from './install-types.ts';
import { starterOf } from './starter-code.ts';
import { checkInside } from './workspace-boundary.ts';

/** Where the package has what is put. */
export interface ExerciseSources {
  /** Folder of the labs. */
  readonly labs: string;
  /** Folder of the types. */
  readonly types: string;
  /** Of the comments. */
  readonly language: Language;
}

export interface EnsuredExercise {
  /** The learner's file, an absolute path. */
  readonly file: string;
  /** It was not there before. */
  readonly created: boolean;
}

/**
 * Beside the exercise: what makes it TypeScript, and what keeps the formatters and linters of the learner's own repository away from
 * it; each laid out as all of them want it.
 * Source: docs/options.md of github.com/prettier/prettier, https://biomejs.dev/guides/big-projects/, and for ESLint, in which the nearest
 * one counts from version 10 on, docs/src/use/migrate-to-10.0.0.md of github.com/eslint/eslint
 */
const companions: Readonly<Record<string, string>> = {
  'package.json': `{
  "private": true,
  "type": "module"
}
`,
  'tsconfig.json': `{
  "compilerOptions": {
    "target": "ES2024",
    "lib": ["ES2024"],
    "module": "NodeNext",
    "moduleResolution": "NodeNext",
    "types": ["node"],
    "typeRoots": [
      "../node_modules/@types",
      "./node_modules/@types",
      "./node_modules/distributed-lab/node_modules/@types"
    ],
    "strict": true,
    "noEmit": true,
    "erasableSyntaxOnly": true,
    "verbatimModuleSyntax": true,
    "allowImportingTsExtensions": true,
    "skipLibCheck": true
  },
  "exclude": ["node_modules", "*.bak.ts"]
}
`,
  '.gitignore': 'node_modules/\n',
  'eslint.config.js': 'export default [{ ignores: ["**"] }];\n',
  '.prettierrc': '{ "requirePragma": true }\n',
  'biome.json': `{
  "root": false,
  "formatter": { "enabled": false },
  "linter": { "enabled": false },
  "assist": { "enabled": false }
}
`,
};

/**
 * Makes sure that a lab's exercise is in the workspace. A file that exists is never changed.
 * @param workspace an absolute path
 * @param extension of the language that it is to be in, '.py'; by default that of the file which is there, else TypeScript
 * @throws HumanError 'outside-workspace' when a link leads out of the workspace, 'not-a-file', 'not-writable', 'no-exercise'
 */
export async function ensureExercise(
  workspace: string,
  lab: LabInfo,
  given: ExerciseSources,
  extension?: string,
): Promise<EnsuredExercise> {
  const folder = exerciseFolder(workspace);
  const file = exerciseFile(workspace, lab.id, extension);
  await checkInside(workspace, file);
  try {
    await ensureTypes(workspace, folder, given.types);
    const created = !existsSync(file) && (await writeNew(file, exerciseOf(file, lab, given)));
    if (!(await stat(file)).isFile()) throw notAFile(file);
    return { file, created };
  } catch (error) {
    throw error instanceof HumanError ? error : notWritable(folder, error);
  }
}

/**
 * Makes sure that code in a folder of the workspace is TypeScript that knows what labs hand in. A file that exists is never changed.
 * @param folder in the workspace itself, an absolute path
 * @throws HumanError 'outside-workspace'; whatever the disk says
 */
export async function ensureTypes(workspace: string, folder: string, types: string): Promise<void> {
  const places = [...Object.keys(companions), 'node_modules', join('node_modules', 'distributed-lab')];
  for (const place of places) await checkInside(workspace, join(folder, place));
  await mkdir(folder, { recursive: true });
  for (const [name, content] of Object.entries(companions)) await writeNew(join(folder, name), content);
  await refreshTypes(folder, types);
}

/**
 * Puts the exercise as it is given in the place of the learner's file, which is kept beside it.
 * @returns the path of the kept file, `<lab>.<n>.bak.ts`
 * @throws HumanError as {@link ensureExercise}
 */
export async function restoreStarter(workspace: string, lab: LabInfo, given: ExerciseSources): Promise<string> {
  const { file } = await ensureExercise(workspace, lab, given);
  try {
    const fresh = exerciseOf(file, lab, given);
    const kept = await keep(file);
    await writeFile(file, fresh);
    return kept;
  } catch (error) {
    throw error instanceof HumanError ? error : notWritable(exerciseFolder(workspace), error);
  }
}

/** What the learner's file begins as. @throws HumanError 'no-exercise' when the lab has none in its language */
function exerciseOf(file: string, lab: LabInfo, { labs, language }: ExerciseSources): string {
  const extension = extensionOf(file);
  const given = resolve(labs, lab.exercise.file.replace(/\.ts$/, extension));
  if (!existsSync(given)) throw noExercise(lab.id, extension);
  return commentsIn(starterOf(given, labs), language, given);
}

async function keep(file: string): Promise<string> {
  for (let n = 1; ; n++) {
    const extension = extname(file);
    const copy = join(dirname(file), `${basename(file, extension)}.${n}.bak${extension}`);
    try {
      await copyFile(file, copy, constants.COPYFILE_EXCL);
      return copy;
    } catch (error) {
      if (!isThere(error)) throw error;
    }
  }
}

/** Whether the file was made; one that is there stays as it is. */
async function writeNew(file: string, content: string): Promise<boolean> {
  try {
    await writeFile(file, content, { flag: 'wx' });
    return true;
  } catch (error) {
    if (isThere(error)) return false;
    throw error;
  }
}

function isThere(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'EEXIST';
}

function noExercise(lab: string, extension: string): HumanError {
  return new HumanError(
    'no-exercise',
    text(`${lab} has no exercise that begins as a ${extension} file.`, `${lab} 没有 ${extension} 的练习模板。`),
    text(
      'Write the file yourself: docs/programs.md says what the lab asks it.',
      '可以自己写这个文件：docs/programs.md 说明了实验会问它什么。',
    ),
  );
}

function notAFile(file: string): HumanError {
  return new HumanError(
    'not-a-file',
    text(`${file} is not a file.`, `${file} 不是文件。`),
    text('Give it another name, then open the exercise again.', '请给它换个名字，再重新打开练习。'),
  );
}

function notWritable(folder: string, cause: unknown): HumanError {
  const why = errorMessage(cause);
  return new HumanError(
    'not-writable',
    text(`The exercise cannot be put into ${folder}: ${why}.`, `无法把练习放进 ${folder}：${why}。`),
    text('Make the folder writable, then open the exercise again.', '请确认该文件夹可写，再重新打开练习。'),
    { cause },
  );
}
