/** The stages of a test run: static checks and test suites. */
import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isFullSuite } from '../../test/support/full-suite.ts';
import { root } from '../setup/project-paths.ts';
import { CommandFailed, run } from '../setup/run-command.ts';
import type { Lane, Write } from './parallel.ts';
import { type PartOptions, runSuite } from './run-suite.ts';
import type { Suite } from './suites.ts';
import { suites } from './suites.ts';
import type { Tally } from './tally.ts';
import { oneFailed, onePassed } from './tally.ts';

export interface Stage extends Pick<Suite, 'name' | 'needs' | 'after' | 'exclusive' | 'isLongest'> {
  /** Runs the stage in `lane` and sends its output to `write`. */
  readonly run: (lane: Lane, write: Write) => Promise<Tally>;
}

/**
 * Creates a stage that runs a Node script. The stage is reported as a single test, which passes if the script exits
 * successfully.
 */
function check(name: string, args: readonly string[], needs: Stage['needs'] = []): Stage {
  const work = async (write: Write): Promise<Tally> => {
    try {
      write(await run(process.execPath, args, { cwd: root, limit: 10 * 60_000 }));
      return onePassed;
    } catch (error) {
      if (!(error instanceof CommandFailed)) throw error;
      write(error.output);
      return oneFailed(name, error.message);
    }
  };
  return { name, needs, run: (lane, write) => lane(() => work(write)) };
}

const colors = Boolean(process.stdout.isTTY);

/** Use one type checker, because parallel checkers duplicate much of their work and other stages need the CPU. */
const compiling = ['--pretty', String(colors), '--checkers', '1'];

const checks: readonly Stage[] = [
  check('lint', ['node_modules/@biomejs/biome/bin/biome', 'ci', colors ? '--colors=force' : '--colors=off', '.']),
  check('types', ['node_modules/typescript/bin/tsc', ...compiling, '-p', '.']),
  check('types-panel', ['node_modules/typescript/bin/tsc', ...compiling, '-p', 'webview']),
  check('lint-languages', ['scripts/lint-languages.ts', '--only', 'lint'], ['linters']),
  check('types-python', ['scripts/lint-languages.ts', '--only', 'types'], ['linters']),
];

const stageNames = [...checks, ...suites].map(({ name }) => name).concat('all');

/** Matches test titles that contain one of the lab IDs as a whole word. */
export const titlePattern = (labs: readonly string[]): string => `(?<![\\w-])(${labs.join('|')})(?![\\w-])`;

/**
 * Selects the named stages, or with `all` every stage. Without a name, `npm test` runs the default part of each suite.
 * Lab IDs restrict the suites to tests whose titles name one of those labs. Returns an error message for an unknown
 * name.
 */
export function selectStages(names: readonly string[], options: PartOptions = {}): readonly Stage[] | string {
  // Read the lab IDs from folder names. If the labs were imported, an error in one lab would prevent the runner from
  // starting.
  const labIds = globSync('*/lab.ts', { cwd: join(root, 'src', 'labs') }).map(dirname);
  const unknown = names.find((name) => !stageNames.includes(name) && !labIds.includes(name));
  if (unknown !== undefined) {
    return `Unknown suite or lab '${unknown}'.\nSuites: ${stageNames.join(', ')}\nLabs: ${labIds.sort().join(', ')}`;
  }
  const labs = names.filter((name) => labIds.includes(name));
  const stageOf = (suite: Suite, only: readonly string[] = labs): Stage => {
    const grep = only.length > 0 ? titlePattern(only) : undefined;
    return { ...suite, run: (lane, write) => runSuite(suite, { ...options, lane, write, grep }) };
  };
  const wholeStages = suites.map((suite) => stageOf(suite));
  const first = labs.length > 0 || (options.shard?.index ?? 1) > 1 ? [] : checks;
  if (!isDefaultRun(names)) {
    const isEverything = names.includes('all') || names.length === labs.length;
    return isEverything
      ? [...first, ...wholeStages]
      : [...checks, ...wholeStages].filter(({ name }) => names.includes(name));
  }
  const parts = suites.flatMap(({ byDefault, ...suite }) => {
    if (byDefault === 'nothing') return [];
    return byDefault && labs.length === 0
      ? stageOf({ ...suite, files: byDefault.files }, byDefault.labs)
      : stageOf(suite);
  });
  return [...first, ...parts];
}

/** Returns whether this is `npm test` with no suite named. It never needs a container engine. */
export function isDefaultRun(names: readonly string[]): boolean {
  return !isFullSuite && !names.some((name) => stageNames.includes(name));
}

/** Names the suites that a default run leaves out. */
export function omittedSuites(): string {
  const omitted = suites.filter(({ byDefault }) => byDefault === 'nothing').map(({ name }) => name);
  const partial = suites.filter(({ byDefault }) => typeof byDefault === 'object').map(({ name }) => name);
  return `Only \`npm test -- all\` runs the suites ${omitted.join(', ')}, and the rest of ${partial.join(' and ')}.`;
}

/** Says how many tests `npm test -- all` leaves to the full suite. */
export async function omittedTests(): Promise<string> {
  const count = async (isFull: boolean): Promise<number> => {
    const env = { DISTRIBUTED_LAB_PROVE: isFull ? '1' : '' };
    const output = await run(process.execPath, ['scripts/tests/count-tests.ts'], {
      cwd: root,
      env,
      limit: 10 * 60_000,
    });
    // Node's warnings may surround the number.
    return Number(/^\d+$/m.exec(output)?.[0]);
  };
  const full = await count(true);
  return `Only \`npm run prove\` runs ${full - (await count(false))} of the ${full} tests.`;
}
