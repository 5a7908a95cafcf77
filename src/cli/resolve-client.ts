/** Resolves `--client` and `--command` to the code under test. */
import { existsSync } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { libraries } from '../common/course/library-list.ts';
import { userPath } from '../common/platform/files/user-path.ts';
import { mine } from '../common/protocol/client-ids.ts';
import type { Settings } from '../common/protocol/settings.ts';
import { maskByPosition } from '../common/redaction/credential-patterns.ts';
import { HumanError } from '../common/text/errors.ts';
import { text } from '../common/text/text.ts';
import { exerciseFile } from '../common/workspace/exercise-paths.ts';
import { isForwardingStarter, migrateWorkspace } from '../course/exercises/migrate-workspace.ts';
import type { Lab } from '../course/lab.ts';
import { fixedScene, idOf } from '../course/lookup.ts';
import type { CodeChoice } from '../course/session/choices.ts';
import { buildLibraryClient, programOfCommand } from '../engine/toolchains/build.ts';
import { prepareProgram } from '../engine/toolchains/user-program.ts';
import { usageError } from './arguments/language-and-usage-error.ts';
import type { clientOptions, ValuesOf } from './arguments/shared-options.ts';
import { unknownName } from './find-labs.ts';
import { progress, warn } from './output/output.ts';
import { interruptible } from './signals.ts';

type ClientValues = ValuesOf<typeof clientOptions>;

/** Returns a label for the code under test. The label is empty if neither `--client` nor `--command` was specified. */
export function clientLabel({ client, command = '' }: ClientValues): string {
  return client ?? maskByPosition(command);
}

/**
 * Resolves the code under test and builds it if necessary.
 * @throws HumanError 'unknown-client', 'no-file' or 'unfit-library' if the client is invalid, or a build error.
 */
export async function resolveClient(
  lab: Lab,
  { client = '', command }: ClientValues,
  settings: Settings,
): Promise<CodeChoice> {
  if (command !== undefined) {
    return { client: mine, program: await interruptible((signal) => programOfCommand(splitCommand(command), signal)) };
  }
  const python = { setting: settings.pythonPath };
  if (client === mine || /[/\\]|\.\w+$/.test(client)) {
    const path = client === mine ? await findExercise(lab.id) : userPath(client, '--client');
    // The caller means the project, so a verdict on the starter code would be wrong.
    if (await isForwardingStarter(path)) await migrateWorkspace(resolve(path, '..', '..'), warn);
    const file = await existingFile(path);
    const program = await interruptible((signal) => prepareProgram(file, progress.update, signal, python));
    return { client: mine, mine: file, program };
  }
  if (lab.clients.some(({ id }) => id === client) || fixedScene(lab, client)) return { client };
  const library = libraryNamed(lab, client);
  return {
    client,
    program: await interruptible((signal) => buildLibraryClient(library, progress.update, signal, python)),
  };
}

/** Finds the exercise file in `folder` or one of its parents. */
async function findExercise(lab: string, folder: string = process.cwd()): Promise<string> {
  await migrateWorkspace(folder, warn);
  const file = exerciseFile(folder, lab);
  if (existsSync(file)) return file;
  if (dirname(folder) !== folder) return findExercise(lab, dirname(folder));
  throw new HumanError(
    'no-file',
    text(
      `There is no exercise for ${lab} in this folder or its parents.`,
      `当前目录及其上级目录中没有 ${lab} 的练习。`,
    ),
    text(`Create it with 'dlab exercise ${lab}'.`, `请运行 'dlab exercise ${lab}' 创建练习。`),
  );
}

async function existingFile(path: string): Promise<string> {
  const next = text(
    'Check the path, or use --client mine for your exercise.',
    '请检查路径，或用 --client mine 运行你的练习。',
  );
  const file = await realpath(path).catch(() => {
    throw new HumanError('no-file', text(`The file ${path} does not exist.`, `文件 ${path} 不存在。`), next);
  });
  if ((await stat(file)).isDirectory()) {
    throw new HumanError('not-a-file', text(`${path} is a folder, not a file.`, `${path} 是文件夹，不是文件。`), next);
  }
  return file;
}

/**
 * Splits a command line at unquoted whitespace. No shell is involved, so there is no escaping or expansion.
 * @throws HumanError 'wrong-use' if the command is empty or has an unmatched quote.
 */
function splitCommand(command: string): string[] {
  const word = /(?:[^\s"']|"[^"]*"|'[^']*')+/g;
  const words = command.match(word);
  if (words && command.replace(word, '').trim() === '')
    return words.map((one) => one.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'));
  throw usageError(
    text(
      '--command requires a program and its arguments, with no unmatched quotes.',
      '--command 后面是程序及其参数，引号必须成对。',
    ),
  );
}

function libraryNamed(lab: Lab, id: string): (typeof libraries)[number] {
  const library = libraries.find((known) => known.id === id);
  if (!library) {
    const suitable = libraries.filter(({ labs }) => labs.includes(lab.id));
    throw unknownName('client', id, [...lab.clients.map(idOf), mine, ...suitable.map(idOf)]);
  }
  if (!library.labs.includes(lab.id)) {
    throw new HumanError(
      'unfit-library',
      text(`The library ${id} cannot be used in the ${lab.id} lab.`, `${id} 不能用作 ${lab.id} 的客户端。`),
      text(`Run it in ${library.labs.join(' or ')}.`, `请在 ${library.labs.join(' 或 ')} 里运行它。`),
    );
  }
  return library;
}
