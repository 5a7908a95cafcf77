import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { adminOf } from '../../src/servers/registry.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { containersRuntime, startOptions } from '../contract/support/runtimes.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';
import { testSandbox } from '../support/inspector/sandbox.ts';
import { query } from '../support/inspector/sandbox-contract.ts';
import { testLabSession } from '../support/labs/lab-session.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { narrowSearch } from '../support/search/narrow-search.ts';
import { desktopEngine } from '../support/servers/desktop-engine.ts';
import { standInImages } from '../support/servers/images.ts';
import { withEnvironment } from '../support/with-environment.ts';

const never = new AbortController().signal;
const isRestart = (starts: readonly string[]) => starts.indexOf(starts.at(-1) ?? '') < starts.length - 1;
const restarts = ({ starts }) => starts.length - new Set(starts).size;

/** The whole search reaches its first restart only after more than a hundred runs. */
function onlyRestarts() {
  const { search } = narrowSearch(redisLock);
  return { ...redisLock, search: { ...search, faults: search.faults.filter(({ kind }) => kind === 'restart') } };
}

describe('an engine that behaves like Docker Desktop', function () {
  this.timeout(100_000);
  const folder = scratchFolder();
  afterEach(releaseAll);

  /** Starts the Redlock scene that restarts servers. */
  async function runRedlock(engine, ...options) {
    const settings = await folder.write('settings.json', JSON.stringify({ images: standInImages }));
    const args = 'run redlock --scene restarted-empty --client reference --runtime containers --settings'.split(' ');
    const child = spawn(
      process.execPath,
      [join(import.meta.dirname, '../../bin/dlab.mjs'), ...args, settings, ...options],
      {
        env: { ...process.env, LC_ALL: 'C', DOCKER_HOST: engine.address },
        timeout: 90_000,
        killSignal: 'SIGKILL',
      },
    );
    return {
      child,
      ended: Promise.all([once(child, 'exit').then(([code]) => code), text(child.stdout), text(child.stderr)]),
    };
  }

  /** Starts Redis through the engine and passes it to `use`, with its log. */
  function withRedis(engine, use) {
    return withEnvironment({ DOCKER_HOST: engine.address }, async () => {
      const containers = containersRuntime();
      const lines: string[] = [];
      try {
        const node = await containers.runtime.start(
          'redis',
          'redis',
          startOptions({ log: (line) => lines.push(line) }),
        );
        await use(node, lines);
      } finally {
        await containers.close();
      }
    });
  }

  it('runs the search of redis-lock, with restarts, on no more servers than its virtual machine holds', async function () {
    this.timeout(600_000);
    await using engine = await desktopEngine();
    await withEnvironment({ DOCKER_HOST: engine.address }, async () => {
      const session = await testLabSession([isFullSuite ? redisLock : onlyRestarts()], {
        runtime: 'containers',
        historyFolder: folder.path('.'),
      });
      try {
        await session.open(redisLock.id, never, () => {});
        const limits = { seed: 1, seconds: 3600, maxRuns: isFullSuite ? 200 : 8 };
        const result = await session.search({ client: 'reference' }, limits, never, () => {});
        assert.deepEqual([result.found, result.tries], [false, limits.maxRuns]);
      } finally {
        await session.close();
      }
    });
    assert.ok(restarts(engine) > 0);
    assert.ok(engine.peak <= 2, `${engine.peak} containers`);
  });

  it('restarts a redlock master, and dlab --json prints only JSON Lines', async () => {
    await using engine = await desktopEngine();
    const [code, out, err] = await (await runRedlock(engine, '--json')).ended;
    assert.equal(err, '');
    assert.equal(JSON.parse(out).expected, true);
    assert.equal(code, 0);
    assert.ok(restarts(engine) > 0);
  });

  it('exits cleanly after Ctrl+C while a restart is waiting for its port', async () => {
    await using engine = await desktopEngine((starts) => isRestart(starts) && restarts({ starts }) === 1);
    const lost = engine.untilPortIsLost();
    const { child, ended } = await runRedlock(engine, '--quiet');
    await Promise.race([lost, ended]);
    child.kill('SIGINT');
    const [code, , err] = await ended;
    assert.deepEqual([code, err], [130, 'Interrupted.\n']);
  });

  it("keeps the sandbox's URLs and data across Restart", async () => {
    await using engine = await desktopEngine();
    await withEnvironment({ DOCKER_HOST: engine.address }, async () => {
      const sandbox = await testSandbox(['redis'], { runtime: 'containers' });
      try {
        await query(sandbox, 'redis', 'SET kept 42');
        await sandbox.inject({ kind: 'restart', server: 'redis' });
        assert.equal(await query(sandbox, 'redis', 'GET kept'), '42');
      } finally {
        await sandbox.close();
      }
    });
    assert.equal(restarts(engine), 1);
  });

  it("follows a server's log although the engine's clock is behind", async () => {
    await using engine = await desktopEngine();
    await withRedis(engine, async (node, lines) => {
      await node.restart();
      assert.match(lines.join('\n'), /Ready to accept connections/);
    });
  });

  it('replaces a new container that never gets its port, and starts an existing one again', async () => {
    await using engine = await desktopEngine(({ length }) => length === 1 || length === 3);
    await withRedis(engine, async (node) => {
      await node.restart();
      await adminOf('redis').ready(node.endpoint, AbortSignal.timeout(10_000));
    });
    const [, kept] = engine.starts;
    assert.deepEqual(
      engine.starts.map((id) => id === kept),
      [false, true, true, true],
    );
  });

  itInFullSuite('names the cause if no container ever gets its port', async () => {
    await using engine = await desktopEngine(() => true);
    await assert.rejects(
      withRedis(engine, () => {}),
      { code: 'not-ready', message: /did not publish its port/ },
    );
  });
});
