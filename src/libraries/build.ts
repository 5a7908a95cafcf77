/** Fetches a library and builds its client, once: what is made lies in the cache. */

import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { cacheFolder } from '../cache.ts';
import { HumanError } from '../protocol/errors.ts';
import type { Library } from '../protocol/libraries.ts';
import { type Text, text } from '../protocol/text.ts';
import { type Build, builders, type Run } from './builders.ts';
import { filesOf, versionOf } from './library.ts';

/** The file that says which one is the program. */
const made = 'program.txt';

/** What installs a program that builds. */
const sources: Readonly<Record<string, string>> = {
  go: 'https://go.dev/dl',
  java: 'https://adoptium.net',
  npm: 'https://nodejs.org',
  python: 'https://www.python.org/downloads',
  python3: 'https://www.python.org/downloads',
};

/**
 * The program that is a lock of this library, as `--client` takes it. The first time it is fetched and built, which takes a
 * network and the library's own tools.
 * @param told what is done now
 * @throws HumanError 'no-builder', 'not-built', 'not-fetched'; the signal's reason
 */
export function builtLibrary(library: Library, told: (words: Text) => void, signal: AbortSignal): Promise<string> {
  const { id, manifest } = library;
  return builtOnce(
    { id, name: `${id} ${versionOf(library)}`, files: filesOf(library), build: builders[manifest] },
    told,
    signal,
  );
}

interface Plan {
  /** How its folder's name begins. */
  readonly id: string;
  /** For people. */
  readonly name: string;
  /** All that it is made of. */
  readonly files: ReadonlyMap<string, string>;
  readonly build: Build;
}

/** The path of what these files make. @throws as {@link builtLibrary} */
export async function builtOnce(
  { id, name, files, build }: Plan,
  told: (words: Text) => void,
  signal: AbortSignal,
): Promise<string> {
  const digest = createHash('sha256')
    .update(JSON.stringify([...files]))
    .digest('hex');
  const all = join(cacheFolder(), 'libraries');
  const folder = join(all, `${id}-${digest.slice(0, 12)}`);
  if (!existsSync(folder)) {
    await mkdir(all, { recursive: true });
    await makeRoom(all, id);
    const site = await mkdtemp(join(all, 'new-'));
    try {
      for (const [file, content] of files) await writeFile(join(site, file), content);
      told(text(`Preparing ${name}`, `正在准备 ${name}`));
      const run = runIn(site, name, told, signal);
      await writeFile(join(site, made), await build({ folder: site, home: folder, run, signal }));
      await rename(site, folder);
    } catch (error) {
      signal.throwIfAborted();
      // Another call was as fast.
      if (!existsSync(folder)) throw error;
    } finally {
      await rm(site, { recursive: true, force: true });
    }
  }
  return join(folder, await readFile(join(folder, made), 'utf8'));
}

/** Of what is built anew at each save, so many stay. */
const kept = 10;

async function makeRoom(all: string, id: string): Promise<void> {
  const folders = (await readdir(all))
    .filter((name) => name.replace(/-\w+$/, '') === id)
    .map((name) => join(all, name));
  // Another window may be making room, too.
  const aged = await Promise.all(
    folders.map(async (folder) => ({ folder, made: (await stat(folder).catch(() => undefined))?.mtimeMs ?? 0 })),
  );
  for (const { folder } of aged.sort((a, b) => b.made - a.made).slice(kept))
    await rm(folder, { recursive: true, force: true });
}

function runIn(folder: string, name: string, told: (words: Text) => void, signal: AbortSignal): Run {
  return async (program, ...args) => {
    // npm hands the folder that it was called in to what it runs, and that is not where this is to be installed.
    const { npm_config_local_prefix: _, ...env } = process.env;
    const child = spawn(program, args, {
      cwd: folder,
      env,
      signal,
      stdio: ['ignore', 'pipe', 'pipe'],
      windowsHide: true,
    });
    const said: string[] = [];
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on('line', (line) => {
        if (line.trim() === '') return;
        said.push(line.trim());
        told(text(`${name}: ${line.trim()}`, `${name}：${line.trim()}`));
      });
    }
    const [code] = await once(child, 'close').catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'ENOENT' ? noBuilder(name, program) : error;
    });
    if (code === 0) return;
    const why = said.find((line) => /error|\.(go|java):\d+:/i.test(line)) ?? said.at(-1) ?? `exit code ${code}`;
    throw new HumanError(
      'not-built',
      text(`${name} could not be fetched and built: ${why}`, `无法获取并构建 ${name}：${why}`),
      text(
        `'${program} ${args[0]}' failed. Look at the network and try again.`,
        `'${program} ${args[0]}' 失败。请检查网络后重试。`,
      ),
    );
  };
}

function noBuilder(name: string, program: string): HumanError {
  const source = sources[program] ?? '';
  return new HumanError(
    'no-builder',
    text(
      `${name} is built with ${program}, which is not on the PATH.`,
      `构建 ${name} 需要 ${program}，但 PATH 里没有。`,
    ),
    text(`Install it: ${source}`, `请先安装：${source}`),
  );
}
