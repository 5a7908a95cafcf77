/** Fetches a library and builds its client, once: what is made lies in the cache. */

import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { downloadEnvironment } from '../platform/downloads/http-proxy.ts';
import { cacheFolder } from '../platform/files/cache-folder.ts';
import { HumanError } from '../protocol/errors.ts';
import type { Library } from '../protocol/library-list.ts';
import { type Text, text } from '../protocol/text.ts';
import { redactOutput } from '../redaction/process-secrets.ts';
import { buildError } from './build-error.ts';
import { type Build, builders, clientJdk, type Run } from './builders.ts';
import { findPythonWithPip, type PythonChoice } from './find-python.ts';
import { filesOf, versionOf } from './library-files.ts';

/** The file that says which one is the program. */
const made = 'program.txt';

/** What installs a program that builds. */
const sources: Readonly<Record<string, string>> = {
  go: 'https://go.dev/dl',
  npm: 'https://nodejs.org',
};

/**
 * The program that is a lock of this library, as `--client` takes it. The first time it is fetched and built, which takes a
 * network and the library's own tools.
 * @param report what is done now
 * @throws HumanError 'no-builder', 'not-built', 'not-fetched'; the signal's reason
 */
export async function buildLibraryClient(
  library: Library,
  report: (words: Text) => void,
  signal: AbortSignal,
  python: PythonChoice = {},
): Promise<string> {
  const { id, manifest } = library;
  let plan: Plan = { id, name: `${id} ${versionOf(library)}`, files: filesOf(library), build: builders[manifest] };
  if (manifest === 'jars.json') plan = { ...plan, tool: await clientJdk(plan.name) };
  if (manifest === 'requirements.txt') plan = { ...plan, tool: { path: await findPythonWithPip(python) } };
  return buildCached(plan, report, signal);
}

interface Plan {
  /** How its folder's name begins. */
  readonly id: string;
  /** For people. */
  readonly name: string;
  /** All that it is made of. */
  readonly files: ReadonlyMap<string, string>;
  /** The Python or Java to use. A different one causes a new build. */
  readonly tool?: { readonly path: string; readonly version?: number };
  /** How many builds with this ID stay in the cache. */
  readonly kept?: number;
  readonly build: Build;
}

/** The path of what these files make. @throws as {@link buildLibraryClient} */
export async function buildCached(
  { id, name, files, tool, kept = 10, build }: Plan,
  report: (words: Text) => void,
  signal: AbortSignal,
): Promise<string> {
  const digest = createHash('sha256')
    .update(JSON.stringify([...files, ...(tool ? [tool] : [])]))
    .digest('hex');
  const all = join(cacheFolder(), 'libraries');
  const folder = join(all, `${id}-${digest.slice(0, 12)}`);
  if (!existsSync(folder)) {
    await mkdir(all, { recursive: true });
    await makeRoom(all, id, kept);
    const site = await mkdtemp(join(all, 'new-'));
    try {
      for (const [file, content] of files) await writeFile(join(site, file), content);
      report(text(`Preparing ${name}`, `正在准备 ${name}`));
      const run = runIn(site, name, report, signal);
      await writeFile(
        join(site, made),
        await build({ folder: site, home: folder, tool: tool?.path ?? '', run, signal }),
      );
      await rename(site, folder);
    } catch (error) {
      signal.throwIfAborted();
      // Another call was as fast.
      if (!existsSync(folder)) throw error;
    } finally {
      await rm(site, { recursive: true, force: true });
    }
  }
  // Marks the build as recently used, so that it is not removed while it runs. A read-only cache removes nothing.
  await utimes(folder, new Date(), new Date()).catch(() => {});
  return join(folder, await readFile(join(folder, made), 'utf8'));
}

async function makeRoom(all: string, id: string, kept: number): Promise<void> {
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

function runIn(folder: string, name: string, report: (words: Text) => void, signal: AbortSignal): Run {
  return async (program, ...args) => {
    // npm hands the folder that it was called in to what it runs, and that is not where this is to be installed.
    const { npm_config_local_prefix: _, ...env } = downloadEnvironment();
    const child = spawn(program, args, {
      cwd: folder,
      env,
      signal,
      stdio: ['ignore', 'pipe', 'pipe'],
      windowsHide: true,
    });
    const said: string[] = [];
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on('line', (raw) => {
        const line = redactOutput(raw.trim());
        if (line === '') return;
        said.push(line);
        report(text(`${name}: ${line}`, `${name}：${line}`));
      });
    }
    const [code, killedBy] = await once(child, 'close').catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'ENOENT' ? noBuilder(name, program) : error;
    });
    if (code !== 0) throw buildError(name, program, said, killedBy ?? `exit code ${code}`);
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
