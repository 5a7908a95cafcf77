/** Observers of standalone servers reconnect. Consul, Eureka and RocketMQ have the same test in test/containers. */
import assert from 'node:assert/strict';
import { serviceOf } from '../../src/servers/servers.ts';
import { hands, redis } from './support/hands.ts';
import { processesPlace, startOptions, uniqueId } from './support/places.ts';
import { assertObserverReconnects } from './support/reconnects.ts';
import { Sightings } from './support/seen.ts';

describe('an observer that loses its connection', () => {
  const place = processesPlace();
  after(() => place.close());

  for (const kind of ['redis', 'postgres', 'mariadb', 'zookeeper'] as const) {
    it(`reconnects to ${kind} and reports the current state`, async () => {
      const node = await place.runtime.start(uniqueId(kind), kind, startOptions());
      const { prefix, put } = hands[kind];
      await assertObserverReconnects(node, prefix, 'packed', () => put(node.endpoint, 'packed'));
      await node.stop();
    });
  }

  for (const type of ['pubsub', 'normal']) {
    it(`reports deletions and later changes after Redis closes only its ${type} connection`, async () => {
      const { endpoint } = await place.runtime.start(uniqueId('redis'), 'redis', startOptions());
      await hands.redis.put(endpoint, 'A');
      const seen = new Sightings();
      const restored = Promise.withResolvers<void>();
      const observation = await serviceOf('redis').observe(endpoint, ['lock:'], seen.saw, (state) => {
        if (state === 'restored') restored.resolve();
      });
      try {
        await redis(endpoint, (client) =>
          client.pipeline().call('CLIENT', 'KILL', 'TYPE', type).del('lock:order-42').exec(),
        );
        await restored.promise;
        assert.equal((await seen.next(({ value }) => value === null)).key, 'lock:order-42');
        await hands.redis.put(endpoint, 'B');
        assert.equal((await seen.next(({ value }) => value === 'B')).cause, 'set');
      } finally {
        await observation.close();
      }
    });
  }
});
