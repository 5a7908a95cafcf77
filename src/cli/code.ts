/** Whose code a call runs. */

import { realpath } from 'node:fs/promises';
import type { Lab } from '../engine/lab.ts';
import type { Whose } from '../engine/laboratory.ts';
import { findClient } from '../engine/lookup.ts';
import { builtLibrary } from '../libraries/build.ts';
import { programOf, programOfCommand } from '../libraries/own-program.ts';
import { mine } from '../protocol/catalogue.ts';
import { HumanError } from '../protocol/errors.ts';
import { libraries } from '../protocol/libraries.ts';
import { text } from '../protocol/text.ts';
import { interruptible } from './interruption.ts';
import type { Note } from './note.ts';
import { language, wrongUse } from './usage.ts';

/** @throws HumanError 'wrong-use' unless the call names one code */
export function demandCode({ client, command }: { client?: string; command?: string }): void {
  if (client !== undefined || command !== undefined) return;
  throw wrongUse(text('Say whose code: --client <file.ts>.', '请指明是谁的代码：--client <文件.ts>。'));
}

/**
 * The named client's, that of a library, a file's, a command's, or each client's in turn.
 * @throws HumanError 'unknown-client', 'no-file', 'unfit-library'; what is wrong when a library cannot be built
 */
export async function codeOf(
  lab: Lab,
  { client: wanted, command }: { client?: string; command?: string },
  note: Note,
): Promise<Whose[]> {
  if (command !== undefined) {
    if (wanted !== undefined)
      throw wrongUse(text('Give --client or --command, not both.', '--client 和 --command 只能用一个。'));
    return [{ client: mine, program: await interruptible((signal) => programOfCommand(wordsOf(command), signal)) }];
  }
  if (wanted === undefined) return lab.clients.map(({ id }) => ({ client: id }));
  if (!/[/\\]|\.\w+$/.test(wanted)) {
    const file = await libraryNamed(lab, wanted, note);
    return [file === undefined ? { client: findClient(lab, wanted).id } : { client: wanted, program: file }];
  }
  const file = await realpath(wanted).catch(() => undefined);
  if (file !== undefined) {
    const program = await interruptible((signal) => programOf(file, (words) => note(words[language]), signal));
    return [{ client: mine, mine: file, program }];
  }
  throw new HumanError(
    'no-file',
    text(`There is no file ${wanted}.`, `没有文件 ${wanted}。`),
    text(
      'Give the path of a .ts file whose default export is the client.',
      '请给出一个 .ts 文件的路径，它的默认导出就是客户端。',
    ),
  );
}

/** Spaces part words, but for those in quotes. No shell reads it: all else is taken as it stands. @throws HumanError 'wrong-use' */
function wordsOf(command: string): string[] {
  const word = /(?:[^\s"']|"[^"]*"|'[^']*')+/g;
  const words = command.match(word);
  if (words && command.replace(word, '').trim() === '')
    return words.map((one) => one.replace(/"([^"]*)"|'([^']*)'/g, '$1$2'));
  throw wrongUse(
    text(
      '--command takes a program and its arguments, with each quote closed.',
      '--command 后面是程序及其参数，引号必须成对。',
    ),
  );
}

/** The program that is the lock of a library; undefined: there is none of this name. */
async function libraryNamed(lab: Lab, id: string, note: Note): Promise<string | undefined> {
  const library = libraries.find((known) => known.id === id);
  if (!library || lab.clients.some((own) => own.id === id)) return undefined;
  if (!library.labs.includes(lab.id)) {
    throw new HumanError(
      'unfit-library',
      text(`${id} cannot be a client of ${lab.id}.`, `${id} 不能用作 ${lab.id} 的客户端。`),
      text(`Play it in ${library.labs.join(' or ')}.`, `请在 ${library.labs.join(' 或 ')} 里运行它。`),
    );
  }
  const file = await interruptible((signal) => builtLibrary(library, (words) => note(words[language]), signal));
  note('');
  return file;
}
