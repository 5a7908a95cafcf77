/** Whatever is wrong with the machine or the settings: a clear error in bounded time, in both languages. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HumanError } from '../../src/protocol/errors.ts';
import type { DoctorFinding } from '../../src/protocol/lab-process-messages.ts';
import { chooseRuntime } from '../../src/runtimes/choose-runtime.ts';
import { releaseAll } from '../../src/runtimes/cleanup/sweep.ts';
import { ContainerRuntime } from '../../src/runtimes/containers/container-runtime.ts';
import { diagnose } from '../../src/runtimes/doctor.ts';
import { type ExternalNode, ExternalRuntime } from '../../src/runtimes/external/external-runtime.ts';
import { ProcessRuntime } from '../../src/runtimes/processes/process-runtime.ts';
import type { Progress } from '../../src/runtimes/runtime.ts';
import { redisExecutableIn } from '../../src/servers/redis/executable.ts';
import { adminOf } from '../../src/servers/registry.ts';
import type { FakeEngine, Pull } from '../contract/support/fake-engine.ts';
import { fakeEngine, line, silentEngine } from '../contract/support/fake-engine.ts';
import { addressFor, processesRuntime, settingsFor, startOptions, uniqueId } from '../contract/support/runtimes.ts';
import { redis, serverOperations } from '../contract/support/server-operations.ts';
import { foldersOf } from '../contract/support/system-probes.ts';

const owner = { window: uniqueId('window') };
const environment = { ...process.env };
let engine: FakeEngine | undefined;

/** The error, after checking that a person can read it in both languages and knows what to do next. */
async function errorOf(promise: Promise<unknown>): Promise<HumanError> {
  const error: unknown = await promise.then(
    () => assert.fail('nothing went wrong'),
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

/** What starting Redis in a container comes to. */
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

  describe('an engine that is no use', () => {
    it('is not there', async () => {
      useEngine('unix:///nowhere/docker.sock');
      const error = await errorOf(startContainer());
      assert.equal(error.code, 'no-engine');
      assert.match(error.text.en, /nowhere.*DOCKER_HOST/);
    });

    it('refuses the connection', async () => {
      useEngine('tcp://127.0.0.1:1');
      assert.equal((await errorOf(startContainer())).code, 'no-engine');
    });

    it('accepts but never answers', async () => {
      engine = await silentEngine();
      useEngine(engine.address);
      assert.equal((await errorOf(startContainer())).code, 'engine-silent');
    });

    it('has an address that cannot be used', async () => {
      for (const address of ['ssh://somewhere', 'not an address']) {
        useEngine(address);
        assert.equal((await errorOf(startContainer())).code, 'bad-engine-address');
      }
    });
  });

  describe('an image that cannot be pulled', () => {
    async function pulling(pull: Pull): Promise<HumanError> {
      engine = await fakeEngine(pull);
      useEngine(engine.address);
      const error = await errorOf(startContainer());
      assert.match(error.text.en, /registry\.example\/redis:8/);
      assert.ok(engine.asked.some((path) => path.includes('fromImage=registry.example%2Fredis%3A8')));
      return error;
    }

    it('is refused', async () => {
      const error = await pulling((response) => {
        response.statusCode = 404;
        response.end('{"message":"manifest unknown"}');
      });
      assert.equal(error.code, 'image-refused');
      assert.match(error.text.en, /manifest unknown/);
    });

    it('fails inside the stream', async () => {
      const error = await pulling((response) => {
        response.write(line({ status: 'Pulling from library/redis', id: '8' }));
        response.end(line({ errorDetail: { message: 'no space left on device' }, error: 'no space left on device' }));
      });
      assert.equal(error.code, 'image-refused');
      assert.match(error.text.en, /no space left/);
    });

    it('is reset', async () => {
      const error = await pulling((response) => {
        response.write(line({ status: 'Downloading', id: 'a', progressDetail: { current: 1, total: 9 } }), () =>
          response.socket?.destroy(),
        );
      });
      assert.equal(error.code, 'image-reset');
    });

    it('stalls before it begins', async () => {
      assert.equal((await pulling(() => {})).code, 'image-stalled');
    });

    it('stalls in the middle, though the engine keeps saying the same', async () => {
      let saying: NodeJS.Timeout | undefined;
      const error = await pulling((response) => {
        const same = line({ status: 'Downloading', id: 'a', progressDetail: { current: 1, total: 9 } });
        saying = setInterval(() => response.write(same), 50);
      });
      clearInterval(saying);
      assert.equal(error.code, 'image-stalled');
    });

    it('ends without being there', async () => {
      const error = await pulling((response) => response.end(line({ status: 'Done' })));
      assert.equal(error.code, 'image-refused');
    });

    it('comes slowly, with progress, and is given up when the person cancels', async () => {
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
          // Well past the limit for standing still: moving slowly is not stalling.
          if (current >= 30e6) cancel.abort(new Error('cancelled by the person'));
        },
      });
      await assert.rejects(started, /cancelled by the person/);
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

  describe('servers as processes', () => {
    it('say which command installs a server that is not there', async () => {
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

    it('say that a port is taken', async () => {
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

    it('listen on the port they have to have, when it is free', async () => {
      const place = processesRuntime();
      const first = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
      const { port } = first.endpoint;
      await first.stop();
      const second = await place.runtime.start(uniqueId('redis'), 'redis', startOptions({ port }));
      assert.equal(second.endpoint.port, port);
      await place.close();
    });
  });

  describe('external servers', () => {
    const start = (
      kind: 'redis' | 'zookeeper' | 'postgres',
      address: string,
      window = owner.window,
    ): Promise<unknown> => {
      const external = { redis: '', zookeeper: '', postgres: '', [kind]: address };
      return new ExternalRuntime(settingsFor('external', { external }), { window }).start(kind, kind, startOptions());
    };

    it('have no address', async () => {
      assert.equal((await errorOf(start('redis', ''))).code, 'no-address');
    });

    it('may not be written to', async () => {
      const place = processesRuntime();
      const { endpoint } = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
      await redis(endpoint, (client) => client.replicaof('127.0.0.1', '1'));
      const error = await errorOf(start('redis', addressFor('redis', endpoint)));
      await place.close();
      assert.equal(error.code, 'server-refused');
      assert.match(error.text.en, /READONLY/);
    });

    it('have an address that is none', async () => {
      for (const address of ['rediss://host', 'redis://host/3', 'http://host', 'redis://', 'host:notaport']) {
        assert.equal((await errorOf(start('redis', address))).code, 'bad-address', address);
      }
      const error = await errorOf(start('postgres', 'postgres://lab:topsecret@host'));
      assert.equal(error.code, 'bad-address');
      assert.doesNotMatch(`${error.text.en}${error.text['zh-cn']}`, /topsecret/);
    });

    for (const kind of ['redis', 'zookeeper', 'postgres'] as const) {
      const address = kind === 'postgres' ? 'postgres://lab:x@127.0.0.1:1/lab' : '127.0.0.1:1';
      it(`are not there: ${kind}`, async () => {
        const error = await errorOf(start(kind, address));
        assert.equal(error.code, 'unreachable');
        assert.match(error.text.en, /127\.0\.0\.1:1/);
      });
    }

    it('accept but never answer', async () => {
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
      it(`are not emptied when they hold somebody's data, nor shared: ${kind}`, async () => {
        const place = processesRuntime();
        const { endpoint } = await place.runtime.start(uniqueId(kind), kind, startOptions());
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
        await place.close();
      });
    }
  });

  describe('the choice and the doctor', () => {
    it('choose processes where an engine is silent', async () => {
      engine = await silentEngine();
      useEngine(engine.address);
      assert.equal((await chooseRuntime(settingsFor('auto'), owner)).kind, 'processes');
    });

    it('choose processes where the images are out of reach', async () => {
      engine = await fakeEngine((response) => response.end());
      useEngine(engine.address);
      assert.equal((await chooseRuntime(settingsFor('auto'), owner)).kind, 'processes');
    });

    it('choose containers where an engine has the images', async () => {
      assert.equal((await chooseRuntime(settingsFor('auto'), owner)).kind, 'containers');
    });

    it('find what is there, what is missing and what mends it', async () => {
      useEngine('unix:///nowhere/docker.sock');
      const findings = await diagnose(settingsFor('auto'));
      const of = (id: string): DoctorFinding => findings.find((finding) => finding.id === id) ?? assert.fail(id);
      assert.equal(of('engine').status, 'missing');
      assert.ok(of('engine').mend);
      for (const id of ['node', 'redis', 'zookeeper', 'postgres']) {
        assert.equal(of(id).status, 'ok');
        assert.match(of(id).text.en, /\d+\.\d+/);
      }
      assert.match(of('chosen').text.en, /installed on this machine/);
      assert.match(of('zookeeper-client').text.en, /native client, zookeeper/);
    });

    it('say that clients do without the native client of ZooKeeper where it is not made', async () => {
      const before = process.env.DISTRIBUTED_LAB_CACHE;
      process.env.DISTRIBUTED_LAB_CACHE = '/nowhere';
      try {
        const findings = await diagnose(settingsFor('auto'));
        assert.match(findings.find(({ id }) => id === 'zookeeper-client')?.text.en ?? '', /which is JavaScript/);
      } finally {
        if (before === undefined) delete process.env.DISTRIBUTED_LAB_CACHE;
        else process.env.DISTRIBUTED_LAB_CACHE = before;
      }
    });

    it('never hang on a silent engine', async () => {
      engine = await silentEngine();
      useEngine(engine.address);
      const findings = await diagnose(settingsFor('auto'));
      assert.equal(findings.find(({ id }) => id === 'engine')?.status, 'broken');
    });
  });
});
