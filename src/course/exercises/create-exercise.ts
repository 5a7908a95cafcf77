/** Creates a lab's exercise in a workspace, with the starter code and a TypeScript project configuration. */

import { existsSync, readFileSync } from 'node:fs';
import { mkdir, rm, stat } from 'node:fs/promises';
import { dirname, extname, join, resolve } from 'node:path';
import { createFile, replaceFile } from '../../common/platform/files/write-atomically.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { type ExerciseLanguage, exerciseLanguages } from '../../common/protocol/exercise-languages.ts';
import { HumanError, notWritable } from '../../common/text/errors.ts';
import { type Language, text } from '../../common/text/text.ts';
import { exerciseFile, exerciseFolder, languageFile, projectFolder } from '../../common/workspace/exercise-paths.ts';
import { projectLayouts } from '../../common/workspace/exercise-projects.ts';
import { extensionOf } from '../../common/workspace/programming-languages.ts';
import { backUp } from './back-up.ts';
import { commentsIn } from './comment-language.ts';
import { refreshTypes } from './install-types.ts';
import { starterProject } from './starter-code.ts';
import { typeScriptStarter } from './task.ts';
import { checkInside } from './workspace-boundary.ts';

/** The package files from which exercises are created. */
export interface ExerciseSources {
  /** The folder that contains the labs. */
  readonly labs: string;
  /** The folder of type declarations. */
  readonly types: string;
  /** The language of the comments. */
  readonly language: Language;
}

export interface EnsuredExercise {
  /** Absolute path of the learner's file. */
  readonly file: string;
  /** Whether the file was newly created. */
  readonly created: boolean;
}

/**
 * Configuration files written next to the exercise. They set up TypeScript and make the formatters and linters in the
 * learner's repository skip the folder. The configuration files themselves also pass those tools' checks.
 * Sources: the "Options" page in github.com/prettier/prettier, https://biomejs.dev/guides/big-projects/, and
 * the version 10 migration guide in github.com/eslint/eslint (since version 10, ESLint uses the nearest
 * configuration file).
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
 * Ensures that a lab's exercise exists in the workspace. Never overwrites the learner's files.
 * @param workspace an absolute path
 * @param language the language to switch to; defaults to the language of the existing exercise, or TypeScript
 * @throws HumanError 'outside-workspace' if a symbolic link points outside the workspace.
 * @throws HumanError 'not-a-file', 'not-writable' or 'no-exercise' if the exercise cannot be created.
 */
export async function ensureExercise(
  workspace: string,
  lab: LabInfo,
  source: ExerciseSources,
  language?: ExerciseLanguage,
): Promise<EnsuredExercise> {
  const folder = exerciseFolder(workspace);
  const found = exerciseFile(workspace, lab.id, language && exerciseLanguages[language].extension);
  await checkInside(workspace, found);
  try {
    const isStandalone = existsSync(found) && dirname(found) === folder;
    const starter = isStandalone ? undefined : starterOf(workspace, lab, extensionOf(found), source);
    const file = starter?.file ?? found;
    await ensureTypes(workspace, folder, source.types);
    const created = starter !== undefined && (await writeStarter(workspace, starter));
    if (!(await stat(file)).isFile()) throw notAFile(file);
    if (language && exerciseFile(workspace, lab.id) !== file) await recordLanguage(workspace, lab, language);
    return { file, created };
  } catch (error) {
    throw notWritable(folder, error);
  }
}

/** Writes the starter's missing files, and returns whether the learner's file was one of them. */
async function writeStarter(workspace: string, { file, files }: Starter): Promise<boolean> {
  let created = false;
  for (const [path, content] of files) {
    await checkInside(workspace, path);
    if ((await createFile(path, content)) && path === file) created = true;
  }
  return created;
}

async function recordLanguage(workspace: string, lab: LabInfo, language: ExerciseLanguage): Promise<void> {
  const file = languageFile(workspace, lab.id);
  await checkInside(workspace, file);
  await mkdir(dirname(file), { recursive: true });
  await replaceFile(file, `${language}\n`);
}

/**
 * Sets up a folder as a TypeScript project with the lab API's types. Never overwrites an existing configuration file.
 * @param folder an absolute path inside the workspace
 * @throws HumanError 'outside-workspace', or a file system error.
 */
export async function ensureTypes(workspace: string, folder: string, types: string): Promise<void> {
  const paths = [...Object.keys(companions), 'node_modules', join('node_modules', 'distributed-lab')];
  for (const path of paths) await checkInside(workspace, join(folder, path));
  for (const [name, content] of Object.entries(companions)) await createFile(join(folder, name), content);
  await refreshTypes(folder, types);
}

/**
 * Backs up the learner's file, then replaces it with the starter code. A standalone Java, Python or Go file is replaced
 * with a project.
 * @returns the path of the backup, such as `<lab>.<n>.bak.ts`
 * @throws the same errors as {@link ensureExercise}.
 */
export async function restoreStarter(workspace: string, lab: LabInfo, source: ExerciseSources): Promise<string> {
  const folder = exerciseFolder(workspace);
  const { file } = await ensureExercise(workspace, lab, source);
  try {
    const starter = starterOf(workspace, lab, extensionOf(file), source);
    // A copy inside a project would be compiled along with the original.
    const backup = await backUp(file, (n) => join(folder, `${lab.id}.${n}.bak${extname(file)}`));
    await writeStarter(workspace, starter);
    await (file === starter.file ? replaceFile(file, starter.files.get(file) ?? '') : rm(file));
    return backup;
  } catch (error) {
    throw notWritable(folder, error);
  }
}

interface Starter {
  /** The absolute path of the learner's file. */
  readonly file: string;
  /** The contents of all files, by absolute path. */
  readonly files: ReadonlyMap<string, string>;
}

/** @throws HumanError 'no-exercise' if the lab has no starter code with this extension. */
function starterOf(workspace: string, lab: LabInfo, extension: string, { labs, language }: ExerciseSources): Starter {
  const source = resolve(labs, lab.exercise.file.replace(/\.ts$/, extension));
  if (!existsSync(source)) throw noExercise(lab.id, extension);
  const project = starterProject(source, labs, language);
  if (!project) {
    const file = exerciseFile(workspace, lab.id, extension);
    const code =
      lab.folder === undefined
        ? typeScriptStarter(source, labs, language)
        : commentsIn(readFileSync(source, 'utf8'), language, source);
    return { file, files: new Map([[file, code]]) };
  }
  const folder = projectFolder(workspace, lab.id, project.language);
  return {
    file: join(folder, projectLayouts[project.language].exercise),
    files: new Map(Array.from(project.files, ([path, content]) => [join(folder, path), content])),
  };
}

function noExercise(lab: string, extension: string): HumanError {
  return new HumanError(
    'no-exercise',
    text(`${lab} has no starter code for ${extension} files.`, `${lab} 没有 ${extension} 的练习模板。`),
    text(
      'Create the file yourself. See "Other languages" in the manual (docs/reference/programs.md) for the requests that it must handle.',
      '可以自己编写这个文件：手册中的“其他语言”（docs/reference/programs.zh-cn.md）说明了它需要处理哪些请求。',
    ),
  );
}

function notAFile(file: string): HumanError {
  return new HumanError(
    'not-a-file',
    text(`${file} is not a file.`, `${file} 不是文件。`),
    text('Rename it, then open the exercise again.', '请给它换个名字，再重新打开练习。'),
  );
}
