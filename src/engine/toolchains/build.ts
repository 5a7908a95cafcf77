/** Downloads a library, builds its client and caches the result. */

import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { Library } from '../../common/course/library-list.ts';
import { cacheFolder } from '../../common/platform/files/cache-folder.ts';
import { createAtomically } from '../../common/platform/files/create-atomically.ts';
import { CompileError, type CompileProblem } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { commandFile, hostCommandFile } from '../../common/workspace/programming-languages.ts';
import { type Build, builders, clientJdk } from './builders.ts';
import { findPythonWithPip, type PythonChoice } from './find-python.ts';
import { filesOf, versionOf } from './library-files.ts';
import { runIn } from './run-build-tool.ts';

/** The file that records the name of the built program. */
const programRecord = 'program.txt';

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
  /** The absolute paths of the user's files that `files` were copied from, by name. Compile errors refer to them. */
  readonly originals?: ReadonlyMap<string, string>;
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
  { id, name, files, originals = new Map(), tool, kept = 10, build }: Plan,
  report: (message: Text) => void,
  signal: AbortSignal,
): Promise<string> {
  const digest = createHash('sha256')
    .update(JSON.stringify([...files, ...(tool ? [tool] : [])]))
    .digest('hex');
  const all = join(cacheFolder(), 'libraries');
  const folder = join(all, `${id}-${digest.slice(0, 12)}`);
  await createAtomically(folder, async (staging) => {
    await evictOldBuilds(all, id, kept);
    try {
      for (const [file, content] of files) {
        await mkdir(dirname(join(staging, file)), { recursive: true });
        await writeFile(join(staging, file), content);
      }
      report(text(`Preparing ${name}`, `正在准备 ${name}`));
      const run = runIn(staging, name, report, signal);
      await writeFile(
        join(staging, programRecord),
        await build({ folder: staging, home: folder, tool: tool?.path ?? '', run, signal }),
      );
    } catch (error) {
      signal.throwIfAborted();
      throw error instanceof CompileError ? inOriginals(error, staging, originals) : error;
    }
  });
  // Mark the build as recently used, so that it is not evicted while the program is running. Errors can be ignored,
  // because nothing is evicted from a read-only cache.
  await utimes(folder, new Date(), new Date()).catch(() => {});
  return join(folder, await readFile(join(folder, programRecord), 'utf8'));
}

/**
 * Saves a command line in a command file and returns the path, which can be used in place of a client file.
 * @param host the command line of a host that can run the program repeatedly
 */
export function programOfCommand(
  argv: readonly string[],
  signal: AbortSignal,
  host?: readonly string[],
): Promise<string> {
  const files = new Map([[commandFile, JSON.stringify(argv)]]);
  if (host) files.set(hostCommandFile, JSON.stringify(host));
  return buildCached(
    { id: 'command', name: argv.join(' '), files, kept: 200, build: async () => commandFile },
    () => {},
    signal,
  );
}

/** Replaces the paths that a compiler printed with the paths of the user's files. */
function inOriginals({ problems }: CompileError, folder: string, originals: ReadonlyMap<string, string>): CompileError {
  const paths = new Map([...originals].map(([name, original]) => [resolve(folder, name), original]));
  const moved = problems.map((problem) => {
    const file = resolve(folder, problem.file);
    return { ...problem, file: paths.get(file) ?? file };
  });
  return new CompileError(moved as [CompileProblem, ...CompileProblem[]]);
}

/** Builds that were used within this time stay in the cache, up to `maxRecent` for each ID. */
const recentMs = 3_600_000;
const maxRecent = 60;

async function evictOldBuilds(all: string, id: string, kept: number): Promise<void> {
  const folders = (await readdir(all))
    .filter((name) => name.replace(/-\w+$/, '') === id)
    .map((name) => join(all, name));
  // Another VS Code window may be removing old builds at the same time.
  const aged = await Promise.all(
    folders.map(async (folder) => ({ folder, made: (await stat(folder).catch(() => undefined))?.mtimeMs ?? 0 })),
  );
  // A fault search in another window keeps starting its program long after it was built.
  const recent = aged.filter(({ made }) => Date.now() - made < recentMs).length;
  for (const { folder } of aged.sort((a, b) => b.made - a.made).slice(Math.max(kept, Math.min(recent, maxRecent))))
    await rm(folder, { recursive: true, force: true });
}
