/** Runs correct solutions while four busy loops compete for each processor. A result may be inconclusive, but not a failure. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { root } from '../../scripts/setup/project-paths.ts';
import { isFailure } from '../../src/common/verdicts/scene-evidence.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { python } from '../support/inspector/lock-programs.ts';
import { writeStarter } from '../support/labs/starters.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { tutorialSolution } from '../support/tutorial.ts';

/** How long each command may run before it is interrupted and prints its partial results, in seconds. */
const seconds = Number(process.env.DISTRIBUTED_LAB_BUSY_SECONDS ?? 180);

/** Returns a Node executable from the PATH, or from the `node` package on npm. */
function findNode(major: number): string {
  const onPath = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, 'node'));
  const matches = (node: string): boolean =>
    existsSync(node) && execFileSync(node, ['--version'], { encoding: 'utf8' }).startsWith(`v${major}.`);
  const args = ['exec', '--yes', `--package=node@${major}`, '--', 'node', '--print', 'process.execPath'];
  return onPath.find(matches) ?? execFileSync('npm', args, { cwd: tmpdir(), encoding: 'utf8' }).trim();
}

/** Starts the busy loops. Each also ends by itself, in case this process is killed. */
function loadMachine(): Disposable {
  const code = `for (const end = Date.now() + ${(2 * seconds + 60) * 1000}; Date.now() < end; );`;
  const loops = Array.from({ length: 4 * availableParallelism() }, () =>
    spawn(process.execPath, ['--eval', code], { stdio: 'ignore' }),
  );
  return {
    [Symbol.dispose]() {
      for (const loop of loops) loop.kill('SIGKILL');
    },
  };
}

describe('a correct solution on a busy machine', function () {
  this.timeout((2 * seconds + 300) * 1000);
  const folder = scratchFolder();

  const inProject = async (lab: string, extension: string): Promise<string> => {
    const file = writeStarter(folder.path('.'), lab, extension);
    copyFileSync(join(root, 'src/labs', lab, `solution${extension}`), file);
    return file;
  };
  const tryLock = join(root, 'test/fixtures/busy-machine/try-lock-or-409.ts');
  const solutions = [
    ['idempotency', 'with a try-lock', () => folder.write('idempotency.ts', readFileSync(tryLock))],
    ['redis-lock', 'from the tutorial', () => folder.write('redis-lock.ts', tutorialSolution())],
    ['redis-lock', 'in Python', () => inProject('redis-lock', '.py')],
    ['redis-lock', 'in Java', () => inProject('redis-lock', '.java')],
  ] as const;

  for (const major of [20, 24]) {
    for (const [lab, title, write] of solutions) {
      itInFullSuite(`${lab} ${title} is not rejected on Node ${major}`, async () => {
        const [node, client] = [findNode(major), await write()];
        const settings = await folder.write(
          'settings.json',
          JSON.stringify({ runtime: 'processes', pythonPath: python }),
        );
        using _load = loadMachine();
        for (const command of ['run', 'break']) {
          const args = [join(root, 'bin/dlab.mjs'), command, lab, '--client', client, '--settings', settings, '--json'];
          const options = { cwd: folder.path('.'), timeout: seconds * 1000, killSignal: 'SIGINT' } as const;
          const child = spawn(node, args, options);
          const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr)]);
          const results = stdout
            .split('\n')
            .filter(Boolean)
            .map((line) => JSON.parse(line));
          assert.ok(results.length > 0, `dlab ${command} printed no result.\n${stderr}`);
          for (const result of results) {
            const { scene, verdict, reason, inconclusive, found, tries, unconfirmed = [] } = result;
            console.log(`      ${scene ? `${scene}: ${reason ?? verdict}` : `search: ${tries} runs`} ${unconfirmed}`);
            const isAccepted = scene ? verdict === 'holds' || inconclusive : !found;
            assert.ok(isAccepted && !isFailure({ outcome: verdict, reason }), JSON.stringify(result));
          }
        }
      });
    }
  }
});
