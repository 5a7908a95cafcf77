/** Runs test files in one Mocha process and collects the results. */
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, unwatchFile, watchFile, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { killTree } from '../../src/common/platform/processes/process-tree.ts';
import { onExit } from '../setup/cleanup-on-exit.ts';
import { root } from '../setup/project-paths.ts';
import type { Write } from './parallel.ts';
import { defaultLimit, type Suite } from './suites.ts';
import type { Tally } from './tally.ts';
import { add, isEmpty, none, oneFailed, readResults } from './tally.ts';

export interface MochaOptions {
  /** Base folder for the suite's file patterns. */
  readonly folder?: string;
  /**
   * Time allowed for a suite to exit after its last test, in milliseconds. Exceeding this limit indicates a resource
   * leak.
   */
  readonly grace?: number;
  /** Receives the suite's output. */
  readonly write?: Write;
  /** A pattern that selects tests by their full title. A suite with no matching tests does not fail. */
  readonly grep?: string;
  /** Receives the title of each test. If it is set, the tests are listed instead of run. */
  readonly list?: (title: string) => void;
}

/** Records a failure of the suite as a whole, rather than of an individual test. */
export function addSuiteFailure(tally: Tally, { name }: Suite, why: string, { write }: MochaOptions): Tally {
  write?.(`\n  ✘ ${why}\n\n`);
  return add(tally, oneFailed(`the suite ${name}`, why));
}

/** Runs the files. A process that hangs, crashes or runs no test is reported as one additional failure. */
export async function runFiles(suite: Suite, files: readonly string[], options: MochaOptions): Promise<Tally> {
  const dir = mkdtempSync(join(tmpdir(), 'distributed-lab-tests-'));
  const results = join(dir, 'results');
  writeFileSync(results, '');
  try {
    const { stopped, exit } = await runMocha(suite, files, results, options);
    const { tally, ended } = readResults(readFileSync(results, 'utf8'), options.list);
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
  { timeout = 60_000, limit = defaultLimit, env, path, needs }: Suite,
  files: readonly string[],
  results: string,
  { folder: cwd = root, grace = 10_000, write, grep, list }: MochaOptions,
): Promise<Ending> {
  const args = [
    // Enlarge V8's young generation so that it can hold the modules loaded at startup. Avoid other V8 flags, which
    // would force Node to recompile its built-in modules.
    '--min-semi-space-size=16',
    join(root, 'node_modules', 'mocha', 'bin', 'mocha.js'),
    '--no-config',
    '--forbid-only',
    ...['--require', join(root, 'test', 'support', 'zookeeper-driver.ts')],
    ...(list ? ['--dry-run'] : []),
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
        ...(path ? { PATH: [process.env.PATH, path].join(delimiter) } : {}),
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
