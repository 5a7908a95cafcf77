/** What a test run consists of: checks of the code, and the suites. */
import { root } from '../setup/places.ts';
import { CommandFailed, run } from '../setup/run.ts';
import { runSuite } from './run-suite.ts';
import type { Lane, Write } from './side-by-side.ts';
import type { Need } from './suites.ts';
import { suites } from './suites.ts';
import type { Tally } from './tally.ts';
import { oneFailed, onePassed } from './tally.ts';

export interface Stage {
  readonly name: string;
  readonly needs: readonly Need[];
  /** The stage that has to be over first. */
  readonly after?: string | undefined;
  /** Runs it in the lane, and prints with `write`. */
  readonly run: (lane: Lane, write: Write) => Promise<Tally>;
}

/** A program of node_modules, as one test: it passes when it finds nothing wrong. */
function check(name: string, script: string, ...args: string[]): Stage {
  const work = async (write: Write): Promise<Tally> => {
    try {
      write(await run(process.execPath, [`node_modules/${script}`, ...args], { cwd: root, limit: 5 * 60_000 }));
      return onePassed;
    } catch (error) {
      if (!(error instanceof CommandFailed)) throw error;
      write(error.output);
      return oneFailed(name, error.message);
    }
  };
  return { name, needs: [], run: (lane, write) => lane(() => work(write)) };
}

const colours = Boolean(process.stdout.isTTY);

/** Several checkers each do much of the same work, and other stages need the processors. */
const compiling = ['--pretty', String(colours), '--checkers', '1'];

const stages: readonly Stage[] = [
  check('lint', '@biomejs/biome/bin/biome', 'ci', colours ? '--colors=force' : '--colors=off', '.'),
  check('types', 'typescript/bin/tsc', ...compiling, '-p', '.'),
  check('types of the panel', 'typescript/bin/tsc', ...compiling, '-p', 'webview'),
  ...suites.map((suite) => ({
    name: suite.name,
    needs: suite.needs,
    after: suite.after,
    run: (lane: Lane, write: Write) => runSuite(suite, { lane, write }),
  })),
];

/** Those with the given names, all when there are none; a sentence when a name is unknown. */
export function stagesOf(names: readonly string[]): readonly Stage[] | string {
  const unknown = names.find((name) => !stages.some((stage) => stage.name === name));
  if (unknown !== undefined) {
    return `There is no suite '${unknown}'. There are: ${stages.map(({ name }) => name).join(', ')}.`;
  }
  return names.length === 0 ? stages : stages.filter(({ name }) => names.includes(name));
}
