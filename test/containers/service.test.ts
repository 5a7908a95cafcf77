/** Contract tests that every server type must pass on every runtime. */
import assert from 'node:assert/strict';
import type { ServerKind } from '../../src/common/servers/server-kinds.ts';
import { commonKinds, isCommon } from '../../src/common/servers/server-kinds.ts';
import { HumanError } from '../../src/common/text/errors.ts';
import { adminOf } from '../../src/servers/registry.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { each } from '../contract/support/parallel.ts';
import type { TestRuntime } from '../contract/support/runtimes.ts';
import {
  containersRuntime,
  externalRuntime,
  processesRuntime,
  startOptions,
  uniqueId,
} from '../contract/support/runtimes.ts';
import { connect, serverOperations } from '../contract/support/server-operations.ts';
import { foldersOf, isLoopback, socketsOfServerOn } from '../contract/support/system-probes.ts';
import { untilNone } from '../support/processes.ts';

const runtimes: Record<string, (kind: ServerKind) => TestRuntime | Promise<TestRuntime>> = {
  processes: processesRuntime,
  containers: containersRuntime,
  external: externalRuntime,
};

/** Waits until the server is reported as down, and returns the reported reason. The wait times out after 5 seconds. */
function reportedDown(node: ServerNode): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const timer = setTimeout(() => reject(new Error(`${node.id} was not reported down`)), 5000);
  node.onDown((reason) => {
    clearTimeout(timer);
    resolve(reason);
  });
  return promise;
}

after(() => releaseAll());

/** A server under test, on one of the runtimes. */
interface Tested {
  readonly name: string;
  readonly place: TestRuntime;
  readonly node: ServerNode;
  /** The server's fingerprint immediately after startup. */
  readonly empty: string;
}

// Consul always runs as a cluster, so `ensemble-consul.test.ts` covers it.
for (const kind of [...commonKinds, 'mariadb'] as const) {
  const service = adminOf(kind);
  const { put, get, prefix } = serverOperations[kind];

  describe(`${kind} on each runtime`, () => {
    const places: { readonly name: string; readonly place: TestRuntime }[] = [];
    const all: Tested[] = [];
    const managed = (): Tested[] => all.filter(({ name }) => name !== 'external');

    before(async () => {
      for (const [name, make] of Object.entries(runtimes)) {
        if (name === 'external' && !isCommon(kind)) continue;
        const place = await make(kind);
        places.push({ name, place });
        const node = await place.runtime.start(uniqueId(kind), kind, startOptions());
        all.push({ name, place, node, empty: await service.fingerprint(node.endpoint) });
      }
    });
    after(() => each(places, ({ place }) => place.close()));

    /** Defines a test that runs on every runtime. Pass `on` to limit the test to specific runtimes. */
    function itOnRuntimes(what: string, check: (tested: Tested) => Promise<void>, on = (): Tested[] => all): void {
      it(what, () => each(on(), check));
    }

    itOnRuntimes('responds and reports its version', async ({ node }) => {
      assert.match(node.version, /^\d+\.\d+/);
      const again = await service.ready(node.endpoint, AbortSignal.timeout(5000));
      assert.equal(again.version, node.version);
    });

    itOnRuntimes('listens on loopback only', async ({ node }) => {
      const sockets = socketsOfServerOn(node.endpoint.port);
      assert.notEqual(sockets.length, 0);
      assert.deepEqual(
        sockets.filter((socket) => !isLoopback(socket)),
        [],
      );
    });

    if (kind !== 'zookeeper') {
      itOnRuntimes('rejects a wrong password', async ({ node }) => {
        const signal = AbortSignal.timeout(5000);
        const isDenied = (error: unknown): boolean => error instanceof HumanError && error.code === 'access-denied';
        await assert.rejects(service.ready({ ...node.endpoint, password: 'wrong' }, signal), isDenied);
      });
    }

    itOnRuntimes('returns to its empty fingerprint after a reset', async ({ node, empty }) => {
      await put(node.endpoint, 'A');
      assert.equal(await get(node.endpoint), 'A');
      const written = await service.fingerprint(node.endpoint);
      assert.notEqual(written, empty);
      assert.equal(await service.fingerprint(node.endpoint), written);
      await service.reset(node.endpoint);
      assert.equal(await get(node.endpoint), null);
      assert.equal(await service.fingerprint(node.endpoint), empty);
      await put(node.endpoint, 'B');
      assert.notEqual(await service.fingerprint(node.endpoint), written);
      await service.reset(node.endpoint);
    });

    itOnRuntimes('reports existing data and its deletion to an observer', async ({ node }) => {
      await put(node.endpoint, 'A');
      const seen: string[] = [];
      const observation = await service.observe(node.endpoint, [prefix], ({ key, value }) => {
        seen.push(`${key}=${value}`);
      });
      assert.ok(seen.some((line) => /42=/.test(line) && line.includes('A')));
      await service.reset(node.endpoint);
      await observation.refresh();
      assert.ok(seen.some((line) => /42=null$/.test(line)));
      await observation.close();
    });

    itOnRuntimes(
      'stops responding while paused, resumes, keeps its data if killed while paused, and reports no deliberate kill as a crash',
      async ({ node }) => {
        let downReason = '';
        node.onDown((reason) => {
          downReason = reason;
        });
        await put(node.endpoint, 'A');
        const before = await service.fingerprint(node.endpoint);
        await node.pause();
        const socket = await connect(node.endpoint);
        let bytesReceived = 0;
        socket.on('data', (chunk) => {
          bytesReceived += chunk.length;
        });
        socket.write(kind === 'zookeeper' ? 'srvr' : 'PING\r\n');
        await assert.rejects(service.ready(node.endpoint, AbortSignal.timeout(500)));
        assert.equal(bytesReceived, 0);
        socket.destroy();
        await node.resume();
        assert.equal(await get(node.endpoint), 'A');
        await node.pause();
        const killed = node.endpoint;
        await node.kill();
        await assert.rejects(connect(killed));
        await node.restart();
        assert.equal(await get(node.endpoint), 'A');
        assert.equal(await service.fingerprint(node.endpoint), before);
        // Restarting a running server also preserves its data.
        await node.restart();
        assert.equal(await get(node.endpoint), 'A');
        assert.equal(downReason, '');
      },
      managed,
    );

    if (isCommon(kind)) {
      it('cannot be killed, frozen or restarted if it is external', async () => {
        const { node } = all.find(({ name }) => name === 'external') ?? assert.fail();
        const isRefused = (error: unknown): boolean => error instanceof HumanError && error.code === 'not-ours';
        await assert.rejects(node.kill(), isRefused);
        await assert.rejects(node.restart({ empty: true }), isRefused);
        await assert.rejects(node.pause(), isRefused);
        await assert.rejects(node.resume(), isRefused);
        await service.ready(node.endpoint, AbortSignal.timeout(5000));
      });
    }

    itOnRuntimes('is reported down exactly once when it crashes', async ({ node, place }) => {
      let reports = 0;
      node.onDown(() => {
        reports += 1;
      });
      const down = reportedDown(node);
      await place.murder(node);
      assert.match(await down, /SIGKILL|signal 9|no response/);
      assert.equal(reports, 1);
    });

    itOnRuntimes(
      'can be restarted after each crash, without its data if requested',
      async ({ node, place, empty }) => {
        await node.restart();
        await service.reset(node.endpoint);
        assert.equal(await service.fingerprint(node.endpoint), empty);
        await put(node.endpoint, 'A');
        const down = reportedDown(node);
        await place.murder(node);
        await down;
        await node.restart({ empty: true });
        assert.equal(await get(node.endpoint), null);
        assert.equal(await service.fingerprint(node.endpoint), empty);
      },
      managed,
    );

    itOnRuntimes('leaves nothing behind when stopped', async ({ node, place }) => {
      await node.stop();
      await node.stop();
      assert.deepEqual(foldersOf(node.id), []);
      await untilNone(`leftover resources of ${node.id}`, 2000, () => place.left());
    });
  });
}
