/** Ctrl+C in `npm test`: the servers of the tests that it stops in their middle end as well. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../../scripts/setup/project-paths.ts';
import { processes } from '../support/processes.ts';

const module = (path: string): string => JSON.stringify(pathToFileURL(join(root, path)).href);

describe('tests that are interrupted', function () {
  this.timeout(60_000);

  it('leave no server', async () => {
    const place = mkdtempSync(join(tmpdir(), 'distributed-lab-interrupted-'));
    const suite = { name: 'some', files: ['*.test.mjs'], needs: [], timeout: 50_000, limit: 50_000 };
    writeFileSync(
      join(place, 'some.test.mjs'),
      `import { processesRuntime, startOptions } from ${module('test/contract/support/runtimes.ts')};
it('a', async () => {
  const { endpoint } = await processesRuntime().runtime.start('redis', 'redis', startOptions());
  console.log('port ' + endpoint.port + '.');
  await new Promise(() => setInterval(() => {}, 1000));
});`,
    );
    writeFileSync(
      join(place, 'run.mjs'),
      `import { endOnSignals } from ${module('scripts/setup/cleanup-on-exit.ts')};
import { sweepWhenInterrupted } from ${module('scripts/tests/interruption.ts')};
import { runSuite } from ${module('scripts/tests/run-suite.ts')};
endOnSignals();
sweepWhenInterrupted();
await runSuite(${JSON.stringify(suite)}, { folder: ${JSON.stringify(place)}, write: (text) => process.stdout.write(text) });`,
    );
    // As in a terminal, where Ctrl+C reaches all of them. With records of its own, which no other test sweeps.
    const env = { ...process.env, XDG_CACHE_HOME: join(place, 'cache') };
    const run = spawn(process.execPath, [join(place, 'run.mjs')], {
      detached: true,
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      let told = '';
      await new Promise<void>((resolve, reject) => {
        run.once('exit', () => reject(new Error(told)));
        run.stdout.setEncoding('utf8').on('data', (text) => {
          told += text;
          if (/port \d+\./.test(told)) resolve();
        });
      });
      const port = /port (\d+)\./.exec(told)?.[1];
      const servers = (): string[] =>
        processes().flatMap(({ command }) =>
          command.includes('redis') && command.includes(`:${port}`) ? [command] : [],
        );
      assert.equal(servers().length, 1, told);
      const ended = new Promise((resolve) => run.once('exit', resolve));
      process.kill(-(run.pid ?? 0), 'SIGINT');
      await ended;
      assert.deepEqual(servers(), []);
    } finally {
      run.kill('SIGKILL');
      rmSync(place, { recursive: true, force: true });
    }
  });
});
