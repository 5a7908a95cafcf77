/**
 * Tests that observers reconnect to standalone servers. The equivalent tests for Consul, Eureka and RocketMQ are in
 * test/containers.
 */
import assert from 'node:assert/strict';
import { adminOf } from '../../src/servers/registry.ts';
import { Observations } from './support/observations.ts';
import { assertObserverReconnects } from './support/reconnects.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { redis, serverOperations } from './support/server-operations.ts';

describe('an observer that loses its connection', () => {
  const testRuntime = processesRuntime();
  after(() => testRuntime.close());

  for (const kind of ['redis', 'postgres', 'mariadb', 'zookeeper'] as const) {
    it(`reconnects to ${kind} and reports the current state`, async () => {
      const node = await testRuntime.runtime.start(uniqueId(kind), kind, startOptions());
      const { prefix, put } = serverOperations[kind];
      await assertObserverReconnects(node, prefix, 'packed', () => put(node.endpoint, 'packed'));
      await node.stop();
    });
  }

  for (const type of ['pubsub', 'normal']) {
    it(`reports deletions and later changes after Redis closes only its ${type} connection`, async () => {
      const { endpoint } = await testRuntime.runtime.start(uniqueId('redis'), 'redis', startOptions());
      await serverOperations.redis.put(endpoint, 'A');
      const seen = new Observations();
      const restored = Promise.withResolvers<void>();
      const observation = await adminOf('redis').observe(endpoint, ['lock:'], seen.saw, (state) => {
        if (state === 'restored') restored.resolve();
      });
      try {
        await redis(endpoint, (client) =>
          client.pipeline().call('CLIENT', 'KILL', 'TYPE', type).del('lock:order-42').exec(),
        );
        await restored.promise;
        assert.equal((await seen.next(({ value }) => value === null)).key, 'lock:order-42');
        await serverOperations.redis.put(endpoint, 'B');
        assert.equal((await seen.next(({ value }) => value === 'B')).cause, 'set');
      } finally {
        await observation.close();
      }
    });
  }
});
