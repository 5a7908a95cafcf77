/** Divides a suite into parts, and runs each part in its own process. */
import { globSync, rmSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';
import { isFullSuite } from '../../test/support/full-suite.ts';
import { interrupted } from '../setup/cleanup-on-exit.ts';
import { root } from '../setup/project-paths.ts';
import type { Lane } from './parallel.ts';
import { addSuiteFailure, type MochaOptions, runFiles } from './run-mocha.ts';
import type { SavedResults } from './saved-results.ts';
import type { Suite } from './suites.ts';
import { add, isEmpty, none, type Tally } from './tally.ts';

export interface PartOptions {
  /** Stores each part's result. With this option, parts are smaller, so that an interruption loses little work. */
  readonly saved?: SavedResults;
  /** Selects one of every `count` parts. The first shard has the index 1. */
  readonly shard?: { readonly index: number; readonly count: number };
}

interface SuiteOptions extends MochaOptions, PartOptions {
  readonly lane?: Lane;
}

interface Part {
  readonly files: readonly string[];
  /** The full title of the only test to run. */
  readonly title?: string;
}

/** Returns the files that a suite runs, relative to `folder`. */
export function filesOf(suite: Suite, folder: string = root): string[] {
  const exclude = [...(suite.except ?? []), ...(suite.exhaustive && !isFullSuite ? [suite.exhaustive] : [])];
  return [...new Set(suite.files.flatMap((pattern) => globSync(pattern, { cwd: folder, exclude }).sort()))];
}

/** Runs a suite and streams its output. If parts run in parallel, the output of each is printed when it ends. */
export async function runSuite(suite: Suite, options: SuiteOptions = {}): Promise<Tally> {
  const { folder = root, write = () => {}, lane = (work) => work(), saved, shard } = options;
  const files = filesOf(suite, folder);
  if (files.length === 0) return addSuiteFailure(none, suite, `no test found in ${suite.files.join(', ')}`, options);
  const widthOf = (some: readonly string[]): number =>
    some.some((file) => matchesGlob(file, suite.wide ?? '')) ? 2 : 1;
  const idOf = ({ files, title = options.grep }: Part): string => [suite.name, ...files, title].join(' ').trim();
  const isParallel = (suite.processes ?? 1) !== 1;

  let total = none;
  const remaining: Part[] = [];
  for (const [i, part] of (saved
    ? await smallParts(suite, files, options)
    : groups(files, suite.processes)
  ).entries()) {
    if (shard && i % shard.count !== shard.index - 1) continue;
    const reused = saved?.reuse(idOf(part));
    if (reused) total = add(total, reused);
    else remaining.push(part);
  }
  // Delete old screenshots so that they are not mistaken for this run's. A resumed run keeps them.
  for (const screenshot of isEmpty(total) ? globSync(`out/screenshots/${suite.name}-*.png`, { cwd: folder }) : [])
    rmSync(join(folder, screenshot));

  const runPart = async (part: Part): Promise<void> => {
    interrupted.throwIfAborted();
    const { files, title } = part;
    const output: string[] = [];
    const began = performance.now();
    const grep = title ? `^${title.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')}$` : options.grep;
    let tally = await runFiles(suite, files, {
      ...options,
      grep,
      write: isParallel ? (text) => output.push(text) : write,
    });
    if (title && isEmpty(tally)) tally = addSuiteFailure(none, suite, `no test has the title '${title}'`, options);
    const seconds = Math.round((performance.now() - began) / 1000);
    if (isParallel && !isEmpty(tally))
      write(`\n${files.length === 1 ? files[0] : `${files.length} files`} (${seconds} s)\n${output.join('')}`);
    if (!interrupted.aborted) saved?.save(idOf(part), tally, seconds);
    total = add(total, tally);
  };
  const runInOrder = async (): Promise<void> => {
    for (const part of remaining) await runPart(part);
  };
  if (isParallel) await Promise.all(remaining.map((part) => lane(() => runPart(part), widthOf(part.files))));
  else await lane(runInOrder, widthOf(files));
  return total;
}

function groups(all: readonly string[], processes: Suite['processes'] = 1): Part[] {
  return [...Map.groupBy(all, (_, i) => (processes === 'per-file' ? i : i % processes)).values()].map((files) => ({
    files,
  }));
}

/** Returns a part for each file, or for each test of a slow file. Quick files still share their processes. */
async function smallParts(suite: Suite, all: readonly string[], options: MochaOptions): Promise<Part[]> {
  const parts: Part[] = [];
  for (const { files } of groups(all, suite.processes ?? 'per-file')) {
    const titles = new Set<string>();
    const isSlow = files.every((file) => matchesGlob(file, suite.perTest ?? ''));
    const listed =
      isSlow && (await runFiles(suite, files, { ...options, write: undefined, list: (title) => titles.add(title) }));
    // A file that cannot be listed runs as a whole, which reports the cause.
    parts.push(
      ...(listed && listed.failures.length === 0 ? [...titles].map((title) => ({ files, title })) : [{ files }]),
    );
  }
  return parts;
}
