/** Any problem with the machine or the settings must produce a clear error, in both languages and in bounded time. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DoctorFinding } from '../../src/common/protocol/lab-process-messages.ts';
import { HumanError } from '../../src/common/text/errors.ts';
import { redisExecutableIn } from '../../src/servers/redis/executable.ts';
import { adminOf } from '../../src/servers/registry.ts';
import { chooseRuntime } from '../../src/servers/runtimes/choose-runtime.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { ContainerRuntime } from '../../src/servers/runtimes/containers/container-runtime.ts';
import { diagnose } from '../../src/servers/runtimes/doctor.ts';
import { type ExternalNode, ExternalRuntime } from '../../src/servers/runtimes/external/external-runtime.ts';
import { ProcessRuntime } from '../../src/servers/runtimes/processes/process-runtime.ts';
import type { Progress } from '../../src/servers/runtimes/runtime.ts';
import type { FakeEngine, Pull } from '../contract/support/fake-engine.ts';
import { fakeEngine, line, silentEngine } from '../contract/support/fake-engine.ts';
import { addressFor, processesRuntime, settingsFor, startOptions, uniqueId } from '../contract/support/runtimes.ts';
import { redis, serverOperations } from '../contract/support/server-operations.ts';
import { foldersOf } from '../contract/support/system-probes.ts';

const owner = { window: uniqueId('window') };
const environment = { ...process.env };
let engine: FakeEngine | undefined;

/**
 * Asserts that the promise rejects, and returns the error. The error must include a message and a suggested next step
 * in both English and Chinese.
 */
async function errorOf(promise: Promise<unknown>): Promise<HumanError> {
  const error: unknown = await promise.then(
    () => assert.fail('expected an error'),
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof HumanError, `${error instanceof Error ? error.stack : error}`);
  assert.ok(error.text.en.length > 10 && /[\u4e00-\u9fff]/.test(error.text['zh-cn']));
  assert.ok(error.next && error.next.en.length > 5 && /[\u4e00-\u9fff]/.test(error.next['zh-cn']));
  return error;
}

function useEngine(address: string): void {
  process.env.DOCKER_HOST = address;
}

/** Tries to start Redis in a container. */
function startContainer(options: Parameters<typeof startOptions>[0] = {}, pullTimeout = 1): Promise<unknown> {
  const containers = { memory: 512, processes: 256, pullTimeout };
  const images = { ...settingsFor('containers').images, redis: 'registry.example/redis:8' };
  const runtime = new ContainerRuntime(settingsFor('containers', { containers, images }), owner);
  return runtime.start('redis', 'redis', startOptions(options));
}

describe('bad input', () => {
  afterEach(async () => {
    for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
    Object.assign(process.env, environment);
    await engine?.close();
    engine = undefined;
  });
  after(() => releaseAll());

  describe('container engine discovery', () => {
    it('reports a missing socket', async () => {
      useEngine('unix:///nowhere/docker.sock');
      const error = await errorOf(startContainer());
      assert.equal(error.code, 'no-engine');
      assert.match(error.text.en, /nowhere.*DOCKER_HOST/);
    });

    it('reports a refused connection', async () => {
      useEngine('tcp://127.0.0.1:1');
      assert.equal((await errorOf(startContainer())).code, 'no-engine');
    });

    it('reports an engine that accepts connections but never responds', async () => {
      engine = await silentEngine();
      useEngine(engine.address);
      assert.equal((await errorOf(startContainer())).code, 'engine-silent');
    });

    it('rejects an invalid or unsupported address', async () => {
      for (const address of ['ssh://somewhere', 'not an address']) {
        useEngine(address);
        assert.equal((await errorOf(startContainer())).code, 'bad-engine-address');
      }
    });
  });

  describe('an image pull', () => {
    async function pulling(pull: Pull): Promise<HumanError> {
      engine = await fakeEngine(pull);
      useEngine(engine.address);
      const error = await errorOf(startContainer());
      assert.match(error.text.en, /registry\.example\/redis:8/);
      assert.ok(engine.asked.some((path) => path.includes('fromImage=registry.example%2Fredis%3A8')));
      return error;
    }

    it('fails when the engine rejects it', async () => {
      const error = await pulling((response) => {
        response.statusCode = 404;
        response.end('{"message":"manifest unknown"}');
      });
      assert.equal(error.code, 'image-refused');
      assert.match(error.text.en, /manifest unknown/);
    });

    it('fails when the progress stream contains an error', async () => {
      const error = await pulling((response) => {
        response.write(line({ status: 'Pulling from library/redis', id: '8' }));
        response.end(line({ errorDetail: { message: 'no space left on device' }, error: 'no space left on device' }));
      });
      assert.equal(error.code, 'image-refused');
      assert.match(error.text.en, /no space left/);
    });

    it('fails when the connection is reset', async () => {
      const error = await pulling((response) => {
        response.write(line({ status: 'Downloading', id: 'a', progressDetail: { current: 1, total: 9 } }), () =>
          response.socket?.destroy(),
        );
      });
      assert.equal(error.code, 'image-reset');
    });

    it('times out when the download never starts', async () => {
      assert.equal((await pulling(() => {})).code, 'image-stalled');
    });

    it('times out when the engine keeps reporting the same progress', async () => {
      let repeatTimer: NodeJS.Timeout | undefined;
      const error = await pulling((response) => {
        const same = line({ status: 'Downloading', id: 'a', progressDetail: { current: 1, total: 9 } });
        repeatTimer = setInterval(() => response.write(same), 50);
      });
      clearInterval(repeatTimer);
      assert.equal(error.code, 'image-stalled');
    });

    it('fails when the image is still missing afterward', async () => {
      const error = await pulling((response) => response.end(line({ status: 'Done' })));
      assert.equal(error.code, 'image-refused');
    });

    it('reports the progress of a slow download and can be canceled', async () => {
      const cancel = new AbortController();
      const progress: Progress[] = [];
      let current = 0;
      let sending: NodeJS.Timeout | undefined;
      engine = await fakeEngine((response) => {
        sending = setInterval(() => {
          current += 1e6;
          response.write(line({ status: 'Downloading', id: 'a', progressDetail: { current, total: 100e6 } }));
        }, 40);
      });
      useEngine(engine.address);
      const started = startContainer({
        signal: cancel.signal,
        progress: (step) => {
          progress.push(step);
          // Cancel well after the stall timeout, to show that a slow download does not count as stalled.
          if (current >= 30e6) cancel.abort(new Error('canceled by the user'));
        },
      });
      await assert.rejects(started, /canceled by the user/);
      clearInterval(sending);
      const fractions = progress.flatMap(({ fraction }) => fraction ?? []);
      assert.ok(fractions.length > 20);
      assert.deepEqual(
        fractions,
        fractions.toSorted((a, b) => a - b),
      );
      assert.match(progress.at(-1)?.text.en ?? '', /registry\.example\/redis:8: \d+\.0 \/ 100\.0 MB/);
    });
  });

  describe('the process runtime', () => {
    it('suggests an install command for a missing server', async () => {
      const folder = await mkdtemp(join(tmpdir(), 'distributed-lab-empty-'));
      process.env.PATH = folder;
      const runtime = new ProcessRuntime({ redis: redisExecutableIn([folder]) });
      const id = uniqueId('redis');
      const error = await errorOf(runtime.start(id, 'redis', startOptions()));
      await rm(folder, { recursive: true });
      assert.deepEqual(foldersOf(id), []);
      assert.equal(error.code, 'no-server-binary');
      assert.match(error.next?.en ?? '', /install/i);
    });

    it('reports a port that is already in use', async () => {
      const server = createServer().listen({ host: '127.0.0.1', port: 0 });
      await once(server, 'listening');
      const { port } = server.address() as { port: number };
      const runtime = new ProcessRuntime();
      const error = await errorOf(runtime.start(uniqueId('redis'), 'redis', startOptions({ port })));
      server.close();
      await runtime.close();
      assert.equal(error.code, 'port-taken');
      assert.match(error.text.en, new RegExp(`127\\.0\\.0\\.1:${port}`));
    });

    it('uses the requested port when it is free', async () => {
      const testRuntime = processesRuntime();
      const first = await testRuntime.runtime.start(uniqueId('redis'), 'redis', startOptions());
      const { port } = first.endpoint;
      await first.stop();
      const second = await testRuntime.runtime.start(uniqueId('redis'), 'redis', startOptions({ port }));
      assert.equal(second.endpoint.port, port);
      await testRuntime.close();
    });
  });

  describe('the external runtime', () => {
    const start = (
      kind: 'redis' | 'zookeeper' | 'postgres',
      address: string,
      window = owner.window,
    ): Promise<unknown> => {
      const external = { redis: '', zookeeper: '', postgres: '', [kind]: address };
      return new ExternalRuntime(settingsFor('external', { external }), { window }).start(kind, kind, startOptions());
    };

    it('reports a missing address', async () => {
      assert.equal((await errorOf(start('redis', ''))).code, 'no-address');
    });

    it('rejects a read-only server', async () => {
      const testRuntime = processesRuntime();
      const { endpoint } = await testRuntime.runtime.start(uniqueId('redis'), 'redis', startOptions());
      await redis(endpoint, (client) => client.replicaof('127.0.0.1', '1'));
      const error = await errorOf(start('redis', addressFor('redis', endpoint)));
      await testRuntime.close();
      assert.equal(error.code, 'server-refused');
      assert.match(error.text.en, /READONLY/);
    });

    it('rejects an invalid address without revealing its password', async () => {
      for (const address of ['rediss://host', 'redis://host/3', 'http://host', 'redis://', 'host:notaport']) {
        assert.equal((await errorOf(start('redis', address))).code, 'bad-address', address);
      }
      const error = await errorOf(start('postgres', 'postgres://lab:topsecret@host'));
      assert.equal(error.code, 'bad-address');
      assert.doesNotMatch(`${error.text.en}${error.text['zh-cn']}`, /topsecret/);
    });

    for (const kind of ['redis', 'zookeeper', 'postgres'] as const) {
      const address = kind === 'postgres' ? 'postgres://lab:x@127.0.0.1:1/lab' : '127.0.0.1:1';
      it(`reports an unreachable ${kind} server`, async () => {
        const error = await errorOf(start(kind, address));
        assert.equal(error.code, 'unreachable');
        assert.match(error.text.en, /127\.0\.0\.1:1/);
      });
    }

    it('reports servers that accept connections but never respond', async () => {
      const server = createServer(() => {}).listen({ host: '127.0.0.1', port: 0 });
      await once(server, 'listening');
      const { port } = server.address() as { port: number };
      const errors = await Promise.all([
        errorOf(start('redis', `127.0.0.1:${port}`)),
        errorOf(start('zookeeper', `127.0.0.1:${port}`)),
        errorOf(start('postgres', `postgres://lab:x@127.0.0.1:${port}/lab`)),
      ]);
      server.close();
      assert.deepEqual(
        errors.map(({ code }) => code),
        ['unreachable', 'unreachable', 'unreachable'],
      );
    });

    for (const kind of ['redis', 'zookeeper', 'postgres'] as const) {
      it(`refuses a ${kind} server that contains user data or is in use by another window`, async () => {
        const testRuntime = processesRuntime();
        const { endpoint } = await testRuntime.runtime.start(uniqueId(kind), kind, startOptions());
        const address = addressFor(kind, endpoint);
        await serverOperations[kind].put(endpoint, 'precious');
        const refused = await errorOf(start(kind, address));
        assert.equal(refused.code, 'not-empty');
        assert.equal(await serverOperations[kind].get(endpoint), 'precious');
        await adminOf(kind).reset(endpoint);
        const first = (await start(kind, address, 'first')) as ExternalNode;
        const run = await first.beginRun();
        await serverOperations[kind].put({ ...first.endpoint, ...run.address }, 'ours');
        await run.end();
        const shared = await errorOf(start(kind, address, 'second'));
        assert.equal(shared.code, 'in-use');
        assert.match(shared.text.en, /first/);
        await first.stop();
        assert.equal(await serverOperations[kind].get(endpoint), null);
        await ((await start(kind, address, 'second')) as { stop(): Promise<void> }).stop();
        await testRuntime.close();
      });
    }
  });

  describe('runtime detection', () => {
    it('chooses processes when the container engine does not respond', async () => {
      engine = await silentEngine();
      useEngine(engine.address);
      assert.equal((await chooseRuntime(settingsFor('auto'), owner)).kind, 'processes');
    });

    it('chooses processes when the images are unavailable', async () => {
      engine = await fakeEngine((response) => response.end());
      useEngine(engine.address);
      assert.equal((await chooseRuntime(settingsFor('auto'), owner)).kind, 'processes');
    });

    it('chooses containers when the engine has the images', async () => {
      assert.equal((await chooseRuntime(settingsFor('auto'), owner)).kind, 'containers');
    });

    it('reports installed and missing components, and suggests fixes', async () => {
      useEngine('unix:///nowhere/docker.sock');
      const findings = await diagnose(settingsFor('auto'));
      const of = (id: string): DoctorFinding => findings.find((finding) => finding.id === id) ?? assert.fail(id);
      assert.equal(of('engine').status, 'missing');
      assert.ok(of('engine').fix);
      for (const id of ['node', 'redis', 'zookeeper', 'postgres']) {
        assert.equal(of(id).status, 'ok');
        assert.match(of(id).text.en, /\d+\.\d+/);
      }
      assert.match(of('chosen').text.en, /installed on this machine/);
      assert.match(of('zookeeper-client').text.en, /pure JavaScript node-zookeeper-client/);
    });

    it('does not hang on an unresponsive container engine', async () => {
      engine = await silentEngine();
      useEngine(engine.address);
      const findings = await diagnose(settingsFor('auto'));
      assert.equal(findings.find(({ id }) => id === 'engine')?.status, 'broken');
    });
  });
});
