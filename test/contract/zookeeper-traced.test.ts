/**
 * Tests that the history records a ZooKeeper client's requests and watch events, and compares the event count with the
 * server's.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import * as v from 'valibot';
import type { ZooKeeper } from '../../src/common/learner-api/api.ts';
import { type FromClient, fromClient } from '../../src/common/protocol/client-messages.ts';
import { Tracer } from '../../src/servers/instrumentation/tracer.ts';
import { connectZooKeeper } from '../../src/servers/zookeeper/connector.ts';
import { Ensemble, until } from './support/zookeeper.ts';

type TracedEvent = Extract<FromClient, { type: 'event' }>['event'];

const ensemble = new Ensemble();
const connected: ZooKeeper[] = [];
/** The labs folder. This test file is outside `src`, so the tracer treats it as a learner's code. */
const labs = join(import.meta.dirname, '../../src/labs');

/** Connects a traced client, as a scene would, and collects its events. */
async function traced(ordinal: number): Promise<{
  readonly zookeeper: ZooKeeper;
  readonly recorded: TracedEvent[];
  as(op: number, act: () => Promise<void>): Promise<void>;
}> {
  const recorded: TracedEvent[] = [];
  const tracer = new Tracer({ name: 'ABC'[ordinal] ?? '', labs, ordinal }, (message) => {
    // Serialize and parse the message to match what the lab process receives.
    const read = v.parse(fromClient, JSON.parse(JSON.stringify(message)));
    if (read.type === 'event') recorded.push(read.event);
  });
  const { host, port } = ensemble.node.endpoint;
  const zookeeper = await connectZooKeeper({ kind: 'zookeeper', host, port }, tracer, 'zk');
  connected.push(zookeeper);
  return {
    zookeeper,
    recorded,
    as: (op, act) => tracer.operation({ op, operation: 'act' }, () => act().then(() => ({ type: 'ok' }))),
  };
}

const summary = (event: TracedEvent): unknown[] =>
  event.type === 'watch'
    ? ['watch', event.key, event.event]
    : [
        event.type,
        event.operation,
        event.key,
        event.type === 'invoke' || event.type === 'ok' ? event.value : event.error,
      ];

describe('ZooKeeper client tracing', () => {
  before(() => ensemble.start());
  after(() => ensemble.close());
  afterEach(async () => {
    for (const zookeeper of connected.splice(0)) await zookeeper.close();
    await ensemble.clear();
  });

  it('records each request, response and watch event', async () => {
    const { zookeeper, recorded, as } = await traced(0);
    await as(7, async () => {
      await zookeeper.create('/a', 'A', 'ephemeral');
      const { promise, resolve } = Promise.withResolvers<void>();
      await zookeeper.exists('/a', () => resolve());
      await zookeeper.set('/a', 'x', 0);
      await promise;
      await zookeeper.get('/a');
      await zookeeper.children('/a');
      await zookeeper.delete('/a', 1);
      await zookeeper.get('/a').catch(() => {});
      await zookeeper.create('no slash', '', 'persistent').catch(() => {});
    });
    const stat = (version: number): object => ({ czxid: '4', version, ephemeralOwner: zookeeper.session });
    const events = recorded.map(summary);
    assert.deepEqual(
      events.filter(([type]) => type !== 'watch').map(([, , , value]) => withoutZxid(value)),
      [
        ['/a', 'A', 'ephemeral'],
        '/a',
        ['/a', 'watch'],
        withoutZxid(stat(0)),
        ['/a', 'x', 0],
        withoutZxid(stat(1)),
        ['/a'],
        'x',
        ['/a'],
        [],
        ['/a', 1],
        null,
        ['/a'],
        'NoNode: /a',
        ['no slash', '', 'persistent'],
        'BadArguments: no slash',
      ],
    );
    assert.deepEqual(
      events.filter(([type]) => type === 'watch'),
      [['watch', '/a', 'NodeDataChanged']],
    );
    assert.deepEqual(
      events.slice(0, 2).map((event) => event.slice(0, 3)),
      [
        ['invoke', 'zookeeper.create', '/a'],
        ['ok', 'zookeeper.create', '/a'],
      ],
    );
    assert.deepEqual(
      events.slice(-3).map(([type]) => type),
      ['fail', 'invoke', 'fail'],
    );
    const exists = recorded.find((event) => event.type === 'invoke' && event.operation === 'zookeeper.exists');
    const watch = recorded.find((event) => event.type === 'watch');
    assert.ok(exists?.type === 'invoke' && watch?.type === 'watch');
    assert.deepEqual([watch.setBy, watch.parent, watch.process, watch.service], [exists.op, 7, 'A', 'zk']);
  });

  it('attributes a watch callback’s requests to the operation that set the watch', async () => {
    const { zookeeper, recorded, as } = await traced(0);
    const listed = Promise.withResolvers<unknown>();
    await as(7, async () => {
      await zookeeper.create('/a', '', 'ephemeral');
      await zookeeper.exists('/a', () => listed.resolve(zookeeper.children('/')));
      await zookeeper.delete('/a');
    });
    await listed.promise;
    const last = recorded.find((event) => event.type === 'invoke' && event.operation === 'zookeeper.children');
    assert.equal(last?.parent, 7);
  });

  it('records as many watch events as the server sent', async () => {
    const before = await ensemble.watchEvents();
    const clients = await Promise.all([0, 1, 2].map(traced));
    const [first] = clients;
    assert.ok(first);
    await first.as(1, async () => {
      await first.zookeeper.create('/herd', '', 'persistent');
      await first.zookeeper.create('/herd/lock', '', 'ephemeral');
    });
    for (const { zookeeper, as } of clients) {
      await as(2, async () => {
        await zookeeper.exists('/herd/lock', () => {});
        await zookeeper.children('/herd', () => {});
      });
    }
    await first.as(3, () => first.zookeeper.delete('/herd/lock'));
    const count = (): number =>
      clients.flatMap(({ recorded }) => recorded).filter(({ type }) => type === 'watch').length;
    await until(() => count() === 6, 'every client receives both events');
    assert.equal((await ensemble.watchEvents()) - before, 6);
  });
});

function withoutZxid(value: unknown): unknown {
  return typeof value === 'object' && value !== null && 'czxid' in value ? { ...value, czxid: 'some' } : value;
}
