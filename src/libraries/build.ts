/** Downloads a library, builds its client and caches the result. */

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

/** The file that records the name of the built program. */
const programRecord = 'program.txt';

/** Download pages for the build tools. */
const sources: Readonly<Record<string, string>> = {
  go: 'https://go.dev/dl',
  npm: 'https://nodejs.org',
};

/**
 * Returns the path of the library's client program, in a form that `--client` accepts. The first call downloads and
 * builds it, which requires network access and the library's toolchain.
 * @param report receives progress messages
 * @throws HumanError 'no-builder', 'not-built' or 'not-fetched', or the signal's abort reason.
 */
export async function buildLibraryClient(
  library: Library,
  report: (message: Text) => void,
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
  /** Prefix of the build folder's name. */
  readonly id: string;
  /** Display name. */
  readonly name: string;
  /** Contents of all input files, by name. */
  readonly files: ReadonlyMap<string, string>;
  /** The Python or Java executable to build with. Changing the executable triggers a rebuild. */
  readonly tool?: { readonly path: string; readonly version?: number };
  /** The number of earlier builds with this ID that stay in the cache when a new build is added. */
  readonly kept?: number;
  readonly build: Build;
}

/**
 * Builds the files unless the result is cached, and returns the path of the result.
 * @throws the same errors as {@link buildLibraryClient}.
 */
export async function buildCached(
  { id, name, files, tool, kept = 10, build }: Plan,
  report: (message: Text) => void,
  signal: AbortSignal,
): Promise<string> {
  const digest = createHash('sha256')
    .update(JSON.stringify([...files, ...(tool ? [tool] : [])]))
    .digest('hex');
  const all = join(cacheFolder(), 'libraries');
  const folder = join(all, `${id}-${digest.slice(0, 12)}`);
  if (!existsSync(folder)) {
    await mkdir(all, { recursive: true });
    await evictOldBuilds(all, id, kept);
    const staging = await mkdtemp(join(all, 'new-'));
    try {
      for (const [file, content] of files) await writeFile(join(staging, file), content);
      report(text(`Preparing ${name}`, `正在准备 ${name}`));
      const run = runIn(staging, name, report, signal);
      await writeFile(
        join(staging, programRecord),
        await build({ folder: staging, home: folder, tool: tool?.path ?? '', run, signal }),
      );
      await rename(staging, folder);
    } catch (error) {
      signal.throwIfAborted();
      // A concurrent build may have finished first.
      if (!existsSync(folder)) throw error;
    } finally {
      await rm(staging, { recursive: true, force: true });
    }
  }
  // Mark the build as recently used, so that it is not evicted while the program is running. Errors can be ignored,
  // because nothing is evicted from a read-only cache.
  await utimes(folder, new Date(), new Date()).catch(() => {});
  return join(folder, await readFile(join(folder, programRecord), 'utf8'));
}

async function evictOldBuilds(all: string, id: string, kept: number): Promise<void> {
  const folders = (await readdir(all))
    .filter((name) => name.replace(/-\w+$/, '') === id)
    .map((name) => join(all, name));
  // Another VS Code window may be removing old builds at the same time.
  const aged = await Promise.all(
    folders.map(async (folder) => ({ folder, made: (await stat(folder).catch(() => undefined))?.mtimeMs ?? 0 })),
  );
  for (const { folder } of aged.sort((a, b) => b.made - a.made).slice(kept))
    await rm(folder, { recursive: true, force: true });
}

function runIn(folder: string, name: string, report: (message: Text) => void, signal: AbortSignal): Run {
  return async (program, ...args) => {
    // npm passes its project folder to child processes, which would make them install packages in the wrong folder.
    const { npm_config_local_prefix: _, ...env } = downloadEnvironment();
    const child = spawn(program, args, {
      cwd: folder,
      env,
      signal,
      stdio: ['ignore', 'pipe', 'pipe'],
      windowsHide: true,
    });
    const output: string[] = [];
    for (const stream of [child.stdout, child.stderr]) {
      createInterface({ input: stream }).on('line', (raw) => {
        const line = redactOutput(raw.trim());
        if (line === '') return;
        output.push(line);
        report(text(`${name}: ${line}`, `${name}：${line}`));
      });
    }
    const [code, killedBy] = await once(child, 'close').catch((error: NodeJS.ErrnoException) => {
      throw error.code === 'ENOENT' ? noBuilder(name, program) : error;
    });
    if (code !== 0) throw buildError(name, program, output, killedBy ?? `exit code ${code}`);
  };
}

function noBuilder(name: string, program: string): HumanError {
  const source = sources[program] ?? '';
  return new HumanError(
    'no-builder',
    text(
      `Building ${name} requires ${program}, which is not on the PATH.`,
      `构建 ${name} 需要 ${program}，但 PATH 里没有。`,
    ),
    text(`Install it: ${source}`, `请先安装：${source}`),
  );
}
