/** Tests the servers that ship as JARs, on both runtimes. The lab tests cover their behavior in scenes. */

import assert from 'node:assert/strict';
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import type { Endpoint } from '../../src/servers/core/admin.ts';
import { register } from '../../src/servers/eureka/http-api.ts';
import { adminOf, servers } from '../../src/servers/registry.ts';
import { Remoting } from '../../src/servers/rocketmq/remoting.ts';
import { endTransaction, prepare, producersOf } from '../../src/servers/rocketmq/topics.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { assertObserverReconnects } from '../contract/support/reconnects.ts';
import { containersRuntime, processesRuntime, startOptions, uniqueId } from '../contract/support/runtimes.ts';
import { isLoopback, socketsOfServerOn } from '../contract/support/system-probes.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { type Running, stillRunning, treeOf, untilNone } from '../support/processes.ts';

async function deliver(endpoint: Endpoint): Promise<void> {
  const broker = new Remoting(endpoint);
  await endTransaction(broker, await prepare(broker, await producersOf(broker), '订单 42', '{}'), 'commit');
  broker.close();
}

const registerInstance = (endpoint: Endpoint): Promise<void> =>
  register({ ...endpoint, signal: AbortSignal.timeout(30_000) }, 'payments', 'one', '主机 42');

after(() => releaseAll());

for (const [kind, put, key, value] of [
  ['rocketmq', deliver, 'messages/1', '{"key":"订单 42"}'],
  ['eureka', registerInstance, 'payments', '主机 42'],
] as const) {
  describe(kind, function () {
    this.timeout(180_000);
    const service = adminOf(kind);

    for (const [name, make] of Object.entries({
      'as a process': processesRuntime,
      'in a container': containersRuntime,
    })) {
      // The default suite tests each server on only one runtime, because Eureka and RocketMQ share their startup code.
      // The RocketMQ lab tests already run RocketMQ as a process.
      if (!isFullSuite && make !== (kind === 'eureka' ? processesRuntime : containersRuntime)) continue;
      it(`${name} listens only on loopback, and can be observed, reset and restarted`, async () => {
        const testRuntime = await make();
        try {
          const node = await testRuntime.runtime.start(uniqueId(kind), kind, startOptions());
          assert.match(node.version, /^\d+\.\d+\.\d+$/);
          const sockets = socketsOfServerOn(node.endpoint.port);
          assert.ok(sockets.length > 0 && sockets.every(isLoopback), JSON.stringify(sockets));
          const empty = await service.fingerprint(node.endpoint);
          await assertObserverReconnects(node, key, value, () => put(node.endpoint));
          const seen: unknown[] = [];
          await (await service.observe(node.endpoint, [key], (one) => seen.push([one.key, one.value]))).close();
          assert.deepEqual(seen, [[key, value]]);
          assert.notEqual(await service.fingerprint(node.endpoint), empty);
          await node.restart();
          await service.reset(node.endpoint);
          assert.equal(await service.fingerprint(node.endpoint), empty);
          await put(node.endpoint);
          await service.reset(node.endpoint);
          assert.equal(await service.fingerprint(node.endpoint), empty);
        } finally {
          await testRuntime.close();
        }
      });
    }
  });
}

describe('the first start of a Java server', () => {
  it('can be canceled during compilation', async () => {
    const cache = await mkdtemp(join(tmpdir(), 'dlab-compile-'));
    await symlink(join(cacheFolder(), 'jars'), join(cache, 'jars'));
    const before = { ...process.env };
    process.env.DISTRIBUTED_LAB_CACHE = cache;
    try {
      const cancel = new AbortController();
      const preparing = servers.rocketmq.executable.prepare(cache, 1, '', cancel.signal);
      let compilers: Running[] = [];
      await untilNone('no compiler is running', 30_000, () => {
        compilers = treeOf(process.pid).filter(({ command }) => command.includes('javac.Main'));
        return compilers.length > 0 ? [] : ['none'];
      });
      cancel.abort(new Error('cancelled'));
      await assert.rejects(preparing, /cancelled/);
      assert.deepEqual(stillRunning(compilers), compilers);
      // The compiler is still running, and the next call to `prepare` reuses its output.
      const { args } = await servers.rocketmq.executable.prepare(cache, 1, '', new AbortController().signal);
      assert.ok(args.at(-2)?.startsWith(cache));
    } finally {
      if (before.DISTRIBUTED_LAB_CACHE === undefined) delete process.env.DISTRIBUTED_LAB_CACHE;
      else process.env.DISTRIBUTED_LAB_CACHE = before.DISTRIBUTED_LAB_CACHE;
      await rm(cache, { recursive: true });
    }
  });
});
