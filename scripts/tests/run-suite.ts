import { spawn } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, unwatchFile, watchFile, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, matchesGlob } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { killTree } from '../../src/common/platform/processes/process-tree.ts';
import { isFullSuite } from '../../test/support/full-suite.ts';
import { onExit } from '../setup/cleanup-on-exit.ts';
import { root } from '../setup/project-paths.ts';
import type { Lane, Write } from './parallel.ts';
import { defaultLimit, type Suite } from './suites.ts';
import type { Tally } from './tally.ts';
import { add, isEmpty, none, oneFailed, readResults } from './tally.ts';

interface SuiteOptions {
  /** Base folder for the suite's file patterns. */
  readonly folder?: string;
  /**
   * Time allowed for a suite to exit after its last test, in milliseconds. Exceeding this limit indicates a resource
   * leak.
   */
  readonly grace?: number;
  /** Receives the suite's output. */
  readonly write?: Write;
  readonly lane?: Lane;
  /** A pattern that selects tests by their full title. A suite with no matching tests does not fail. */
  readonly grep?: string;
}

/**
 * Runs a suite in a child process and streams its output. If the suite has several processes,
 * the output of each is printed when that process exits. A suite that hangs, crashes or contains no tests is
 * reported as one additional failure.
 */
export async function runSuite(suite: Suite, options: SuiteOptions = {}): Promise<Tally> {
  const { folder = root, write = () => {}, lane = (work) => work() } = options;
  const exclude = suite.exhaustive && !isFullSuite ? [suite.exhaustive] : [];
  const files = [...new Set(suite.files.flatMap((pattern) => globSync(pattern, { cwd: folder, exclude }).sort()))];
  if (files.length === 0) return addSuiteFailure(none, suite, `no test found in ${suite.files.join(', ')}`, options);
  // Delete old screenshots so that they are not mistaken for this run's.
  for (const screenshot of globSync(`out/screenshots/${suite.name}-*.png`, { cwd: folder }))
    rmSync(join(folder, screenshot));
  const widthOf = (...some: string[]): number => (some.some((file) => matchesGlob(file, suite.wide ?? '')) ? 2 : 1);
  const { processes = 1 } = suite;
  if (processes === 1) return lane(() => runFiles(suite, files, options), widthOf(...files));
  const groups = [...Map.groupBy(files, (_, i) => (processes === 'per-file' ? i : i % processes)).values()];
  const runGroup = async (group: string[]): Promise<Tally> => {
    const output: string[] = [];
    const began = performance.now();
    const tally = await runFiles(suite, group, { ...options, write: (text) => output.push(text) });
    const seconds = Math.round((performance.now() - began) / 1000);
    if (!isEmpty(tally))
      write(`\n${group.length === 1 ? group[0] : `${group.length} files`} (${seconds} s)\n${output.join('')}`);
    return tally;
  };
  return (await Promise.all(groups.map((group) => lane(() => runGroup(group), widthOf(...group))))).reduce(add, none);
}

/** Records a failure of the suite as a whole, rather than of an individual test. */
function addSuiteFailure(tally: Tally, { name }: Suite, why: string, { write }: SuiteOptions): Tally {
  write?.(`\n  ✘ ${why}\n\n`);
  return add(tally, oneFailed(`the suite ${name}`, why));
}

async function runFiles(suite: Suite, files: readonly string[], options: SuiteOptions): Promise<Tally> {
  const dir = mkdtempSync(join(tmpdir(), 'distributed-lab-tests-'));
  const results = join(dir, 'results');
  writeFileSync(results, '');
  try {
    const { stopped, exit } = await runMocha(suite, files, results, options);
    const { tally, ended } = readResults(readFileSync(results, 'utf8'));
    if (stopped !== undefined) return addSuiteFailure(tally, suite, stopped, options);
    if (!ended) {
      const where = files.length === 1 ? ` in ${files[0]}` : '';
      return addSuiteFailure(tally, suite, `Mocha exited before the tests${where} finished (${exit})`, options);
    }
    return isEmpty(tally) && !options.grep ? addSuiteFailure(none, suite, 'no test ran', options) : tally;
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

interface Ending {
  /** The reason why Mocha was killed, or undefined if Mocha exited by itself. */
  readonly stopped: string | undefined;
  /** Mocha's exit code or signal. */
  readonly exit: string;
}

/** Runs Mocha and resolves when it exits. */
function runMocha(
  { timeout = 60_000, limit = defaultLimit, env, needs }: Suite,
  files: readonly string[],
  results: string,
  { folder: cwd = root, grace = 10_000, write, grep }: SuiteOptions,
): Promise<Ending> {
  const args = [
    // Enlarge V8's young generation so that it can hold the modules loaded at startup. Avoid other V8 flags, which
    // would force Node to recompile its built-in modules.
    '--min-semi-space-size=16',
    join(root, 'node_modules', 'mocha', 'bin', 'mocha.js'),
    '--no-config',
    '--forbid-only',
    process.stdout.isTTY ? '--color' : '--no-color',
    ...['--timeout', String(timeout)],
    // Tests tagged @posix need POSIX paths, symbolic links or a shell.
    ...(grep ? ['--grep', grep] : process.platform === 'win32' ? ['--grep', '@posix', '--invert'] : []),
    ...['--reporter', join(import.meta.dirname, 'reporter.ts'), '--reporter-option', `results=${results}`],
    ...files,
  ];
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, {
      cwd,
      stdio: ['ignore', 'pipe', 'pipe'],
      // Thousands of client processes load the same files, and the compile cache halves their startup time.
      env: {
        ...process.env,
        ...env,
        NODE_COMPILE_CACHE: join(root, 'node_modules', '.cache', 'compiled'),
        ...(needs.includes('package') ? { DISTRIBUTED_LAB_CLIENTS: 'built' } : {}),
        ...(process.stdout.isTTY ? { FORCE_COLOR: '1' } : {}),
      },
    });
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => write?.(text));
    }
    let stopped: string | undefined;
    let killing: Promise<unknown> = Promise.resolve();
    const kill = (why: string): void => {
      if (!child.pid || child.exitCode !== null || child.signalCode !== null) return;
      stopped ??= why;
      killing = killTree(child.pid);
    };
    // Keep the script from exiting until all of the suite's processes are gone.
    const forget = onExit(async () => {
      kill('interrupted');
      await killing;
    });
    const deadline = setTimeout(() => kill(`the suite did not finish within ${limit / 1000} s`), limit);
    let leaving: NodeJS.Timeout | undefined;
    watchFile(results, { interval: 500 }, () => {
      if (leaving || !readResults(readFileSync(results, 'utf8')).ended) return;
      leaving = setTimeout(() => kill(`the tests finished, but an open handle keeps the process alive`), grace);
    });
    child.once('error', reject);
    const closed = new Promise<void>((done) => child.once('close', () => done()));
    child.once('exit', async (code, signal) => {
      clearTimeout(deadline);
      clearTimeout(leaving);
      unwatchFile(results);
      void forget();
      // Mocha's child processes may keep its output streams open after it exits.
      await Promise.race([closed, delay(1000)]);
      resolve({ stopped, exit: signal ?? `exit code ${code}` });
    });
  });
}
