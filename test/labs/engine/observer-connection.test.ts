/**
 * Tests a run's verdict when an observer loses its connection. The observers connect through links so that the tests
 * can reset the connections.
 */
import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import type { ServerKind } from '../../../src/common/servers/server-kinds.ts';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import type { Lab, Scene } from '../../../src/course/lab.ts';
import { LabSession } from '../../../src/course/session/lab-session.ts';
import { order } from '../../../src/course/workloads/locks/protected-store.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';
import { redisFailover } from '../../../src/labs/redis-failover/lab.ts';
import type { ServerAdmin } from '../../../src/servers/core/admin.ts';
import { Link } from '../../../src/servers/network/link.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { ProcessRuntime } from '../../../src/servers/runtimes/processes/process-runtime.ts';
import type { Runtime, ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { itInFullSuite } from '../../support/full-suite.ts';

const never = new AbortController().signal;
const observed = new Map<string, { readonly node: ServerNode; readonly link: Link }>();
let lastRead: Promise<unknown> = Promise.resolve();
const linkOf = (id: string): Link => observed.get(id)?.link ?? assert.fail(id);

/** Creates a runtime that, like rootless Podman, disconnects the observer whenever a server's networks change. */
function disconnectingRuntime(): Runtime {
  const runtime = new ProcessRuntime();
  return {
    kind: runtime.kind,
    close: () => runtime.close(),
    async start(id, kind, options) {
      const node = await runtime.start(id, kind, options);
      const link = await Link.open(id, () => node.endpoint);
      observed.set(id, { node, link });
      const { peers } = node;
      // Let the observer finish its current read first. With a real container engine, the read would finish before the
      // network change took effect.
      const sever = async (): Promise<void> => {
        await lastRead;
        link.sever();
      };
      const value = peers && { cut: () => peers.cut().then(sever), heal: () => peers.heal().then(sever) };
      return Object.defineProperty(node, 'peers', { value });
    },
  };
}

function observedThroughLink(kind: ServerKind): ServerAdmin {
  const service = adminOf(kind);
  return {
    ...service,
    async observe(endpoint, ...rest) {
      const { link } = [...observed.values()].find(({ node }) => node.endpoint.port === endpoint.port) ?? assert.fail();
      const observation = await service.observe({ ...endpoint, port: link.port }, ...rest);
      const look = (): Promise<void> => {
        const looking = observation.refresh();
        lastRead = looking.catch(() => {});
        return looking;
      };
      return { refresh: look, close: () => observation.close() };
    },
  };
}

async function takeTurn(stage: Stage): Promise<void> {
  const client = stage.client('A');
  await client.invoke('acquire', order, 30_000).ok();
  await client.invoke('write', order, 'packed by A').ok();
  await client.invoke('release', order).ok();
}

/**
 * A scene that restarts a server and delays its observer. The client is ready to acquire the lock long before the
 * observer has resubscribed.
 */
const slowObserver: Scene = {
  ...(redisFailover.scenes[0] as Scene),
  id: 'slow-observer',
  async run(stage) {
    linkOf('primary').delay(100);
    const turn = stage
      .client('A')
      .connects('primary')
      .then(() => takeTurn(stage));
    await Promise.all([stage.fault('restart', 'primary'), turn]).finally(() => linkOf('primary').delay(0));
  },
};

/** Returns a scene in which correct code locks, writes and unlocks while the server's observer is disconnected. */
function unobservedTurn(id: string, server: string, reconnects: boolean): Scene {
  const run = async (stage: Stage): Promise<void> => {
    linkOf(server).sever();
    linkOf(server).cut();
    await takeTurn(stage);
    if (reconnects) linkOf(server).flow();
  };
  return { ...(redisFailover.scenes[0] as Scene), id, run };
}

/** Returns a scene in which correct code reconnects, locks, writes and unlocks after faults on the primary. */
function turnAfter(id: string, inject: (stage: Stage) => Promise<unknown>): Scene {
  const run = async (stage: Stage): Promise<void> => {
    await inject(stage);
    await takeTurn(stage);
  };
  return { ...(redisFailover.scenes[0] as Scene), id, run };
}

/**
 * A scene that tries to restart a server that cannot be restarted, such as an external server. When a restart is
 * refused, the fault search skips the fault and continues.
 */
const refusedRestart = turnAfter('refused-restart', async (stage) => {
  const { node } = observed.get('primary') ?? assert.fail();
  mock.method(node, 'restart', () => Promise.reject(new Error('refused')), { times: 1 });
  await assert.rejects(stage.fault('restart', 'primary'), /refused/);
  await Promise.all([stage.client('A').connects('primary'), stage.fault('sever', 'A>primary')]);
});

const killDuringRestart = turnAfter('kill-during-restart', async (stage) => {
  await Promise.all([stage.fault('restart', 'primary'), stage.fault('kill', 'primary')]);
  await Promise.all([stage.client('A').connects('primary'), stage.heal('kill', 'primary')]);
});

const overlappingRestarts = turnAfter('overlapping-restarts', (stage) =>
  Promise.allSettled([
    stage.client('A').connects('primary'),
    stage.fault('restart', 'primary'),
    stage.fault('restart-empty', 'primary'),
  ]),
);

const lab: Lab = {
  ...redisFailover,
  scenes: [
    ...redisFailover.scenes,
    slowObserver,
    refusedRestart,
    killDuringRestart,
    overlappingRestarts,
    unobservedTurn('missed-lock', 'primary', true),
    unobservedTurn('missed-write', 'postgres', true),
    unobservedTurn('never-reconnects', 'primary', false),
  ],
};

describe('a run whose observer loses its connection', function () {
  this.timeout(180_000);
  let session: LabSession;
  const run = async (scene: string, client: string): Promise<Verdict> =>
    (await session.runInBackground({ scene, client }, never)).verdict;

  before(async () => {
    session = new LabSession({
      labs: [lab],
      catalogue: await catalogueOf([redisFailover]),
      chooseRuntime: async () => disconnectingRuntime(),
      serviceOf: observedThroughLink,
      onView: () => {},
      log: () => {},
    });
    session.configure({ runtime: 'processes' });
    await session.open(lab.id, never, () => {});
  });

  after(async () => {
    await session.close();
    for (const { link } of observed.values()) await link.close();
  });

  it('passes correct code when a partition closes the connection', async () => {
    const { outcome, sentence } = await run('lost-lock', 'reference');
    assert.equal(outcome, 'holds', sentence.en);
  });

  it('still finds the violation in incorrect code', async () => {
    const { outcome, name, sentence } = await run('acknowledged', 'naive');
    assert.equal(outcome, 'violated', sentence.en);
    assert.notEqual(name, 'never-granted');
  });

  it('passes correct code that reconnects to a restarted server faster than the observer', async () => {
    const { outcome, sentence } = await run('slow-observer', 'reference');
    assert.equal(outcome, 'holds', sentence.en);
  });

  for (const { id } of [refusedRestart, overlappingRestarts, killDuringRestart]) {
    it(`passes correct code after a restart that is refused or interrupted: ${id}`, async () => {
      const { outcome, sentence } = await run(id, 'reference');
      assert.equal(outcome, 'holds', sentence.en);
    });
  }

  for (const [test, scene, server] of [
    [it, 'missed-lock', 'primary'],
    [it, 'missed-write', 'postgres'],
    [itInFullSuite, 'never-reconnects', 'primary'],
  ] as const) {
    test(`is inconclusive and names the server: ${scene}`, async () => {
      const { outcome, reason, sentence, line } = await run(scene, 'reference');
      assert.deepEqual([outcome, reason, line], ['aborted', 'observer-disconnected', undefined], sentence.en);
      for (const message of Object.values(sentence)) assert.ok(message.includes(server), message);
    });
  }
});
