/** Whose code a call runs. */

import { realpath } from 'node:fs/promises';
import type { Lab } from '../engine/lab.ts';
import type { Whose } from '../engine/laboratory.ts';
import { findClient } from '../engine/lookup.ts';
import { mine } from '../protocol/catalogue.ts';
import { HumanError } from '../protocol/errors.ts';
import { text } from '../protocol/text.ts';
import { interruptible } from './interruption.ts';
import type { Note } from './note.ts';
import { language } from './usage.ts';

/**
 * The named client's, that of a library, a file's, or each client's in turn.
 * @throws HumanError 'unknown-client', 'no-file', 'unfit-library'; what is wrong when a library cannot be built
 */
export async function codeOf(lab: Lab, wanted: string | undefined, note: Note): Promise<Whose[]> {
  if (wanted === undefined) return lab.clients.map(({ id }) => ({ client: id }));
  if (!/[/\\]|\.\w+$/.test(wanted)) {
    const file = await libraryNamed(lab, wanted, note);
    return [file === undefined ? { client: findClient(lab, wanted).id } : { client: mine, mine: file }];
  }
  const file = await realpath(wanted).catch(() => undefined);
  if (file !== undefined) return [{ client: mine, mine: file }];
  throw new HumanError(
    'no-file',
    text(`There is no file ${wanted}.`, `没有文件 ${wanted}。`),
    text(
      'Give the path of a .ts file whose default export is the client.',
      '请给出一个 .ts 文件的路径，它的默认导出就是客户端。',
    ),
  );
}

/** The program that is the lock of a library; undefined: there is none of this name. */
async function libraryNamed(lab: Lab, id: string, note: Note): Promise<string | undefined> {
  const { libraries } = await import('../libraries/library.ts');
  const library = libraries.find((known) => known.id === id);
  if (!library) return undefined;
  const [service, another] = lab.services;
  if (service?.kind !== 'redis' || another) {
    throw new HumanError(
      'unfit-library',
      text(
        `${id} is a lock on one Redis, and ${lab.id} has other servers.`,
        `${id} 是单台 Redis 上的锁，而 ${lab.id} 用的是别的服务器。`,
      ),
      text('Play it in redis-lock.', '请在 redis-lock 里运行它。'),
    );
  }
  const { builtLibrary } = await import('../libraries/build.ts');
  const file = await interruptible((signal) => builtLibrary(library, (words) => note(words[language]), signal));
  note('');
  return file;
}
