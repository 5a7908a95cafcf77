/** Contract tests for ZooKeeper and Consul ensembles under server faults, as processes and in containers. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { Observation } from '../../../src/servers/core/admin.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';
import { untilNone } from '../../support/processes.ts';
import { agreed, type EnsembleKind, Journal, ledgers, roleOf, until, whole } from './ensemble.ts';
import { Observations } from './observations.ts';
import { each } from './parallel.ts';
import { assertObserverReconnects } from './reconnects.ts';
import type { TestRuntime } from './runtimes.ts';
import { containersRuntime, processesRuntime, startOptions, uniqueId } from './runtimes.ts';
import { serverOperations } from './server-operations.ts';
import { connectionsBetween, foldersOf, isLoopback, pidListeningOn, socketsListenedOnBy } from './system-probes.ts';

const newIds = (kind: EnsembleKind): string[] => [1, 2, 3].map((n) => uniqueId(`${kind}-${n}`));

export function startAll(place: TestRuntime, kind: EnsembleKind): Promise<ServerNode>[] {
  const group = newIds(kind);
  return group.map((id) => place.runtime.start(id, kind, startOptions({ group })));
}

const runtimes = { processes: processesRuntime, containers: containersRuntime } as const;

/** An ensemble under test and its background writer. */
interface Tested {
  readonly name: keyof typeof runtimes;
  readonly place: TestRuntime;
  readonly nodes: readonly ServerNode[];
  readonly first: ServerNode;
  journal?: Journal;
}

/**
 * The runtimes to test. The default suite tests only containers, because the lab scenes already cover faults in
 * process-based ensembles.
 */
const tested = isFullSuite ? (['processes', 'containers'] as const) : (['containers'] as const);

/**
 * Defines the contract tests for one server type. Call it once per type, from a test file. The runtimes are tested in
 * parallel because the tests mostly wait.
 */
export function ensembleContract(kind: EnsembleKind): void {
  const service = adminOf(kind);
  const { put, get, prefix } = serverOperations[kind];
  after(() => releaseAll());

  describe(`an ensemble of ${kind} processes`, function () {
    this.timeout(200_000);
    const place = processesRuntime();
    after(() => place.close());

    it('routes all peer traffic through links and listens only on loopback', async () => {
      const nodes = await Promise.all(startAll(place, kind));
      const [first = assert.fail()] = nodes;
      // Restart the server with the lowest ID. When this server contacts its peers, the peers connect back to its
      // advertised address.
      await first.kill();
      await first.restart();
      await whole(nodes);
      const pids = nodes.map(({ endpoint }) => pidListeningOn(endpoint.port) ?? assert.fail(`${endpoint.port}`));
      assert.deepEqual(connectionsBetween(pids, pids), []);
      assert.ok(connectionsBetween(pids, [process.pid]).length >= 4);
      const sockets = (): ReturnType<typeof socketsListenedOnBy> => pids.flatMap(socketsListenedOnBy);
      // The kernel's list can omit existing sockets while other sockets are being opened and closed.
      for (const began = performance.now(); sockets().length < 7; await delay(20)) {
        assert.ok(performance.now() - began < 10_000, `the servers are listening on only ${sockets().length} ports`);
      }
      assert.deepEqual(
        sockets().filter((socket) => !isLoopback(socket)),
        [],
      );
    });
  });

  describe(`an ensemble of ${kind}, on ${tested.join(' and ')}`, function () {
    this.timeout(200_000);
    const places = tested.map((name) => ({ name, place: runtimes[name]() }));
    const ensembles: Tested[] = [];

    before(() =>
      each(places, async ({ name, place }) => {
        const nodes = await Promise.all(startAll(place, kind));
        ensembles.push({ name, place, nodes, first: nodes[0] as ServerNode });
      }),
    );
    beforeEach(() => each(ensembles, ({ first }) => service.reset(first.endpoint)));
    afterEach(() =>
      each(ensembles, async (ensemble) => {
        await ensemble.journal?.stop();
        delete ensemble.journal;
      }),
    );
    after(() => each(places, ({ place }) => place.close()));

    /** Defines a test that runs on each ensemble. */
    function itOnRuntimes(what: string, check: (ensemble: Tested) => Promise<unknown>): void {
      it(what, () => each(ensembles, check));
    }

    /**
     * Defines a test that runs only in the full suite. Such tests check the behavior of the servers themselves. The
     * Distributed Lab code that they exercise is already covered by the single-server tests.
     */
    const itOnRuntimesInFullSuite: typeof itOnRuntimes = (what, check) =>
      itInFullSuite(what, () => each(ensembles, check));

    /** Starts a background writer. */
    async function writing(ensemble: Tested): Promise<Journal> {
      ensemble.journal = await Journal.begin(kind, ensemble.nodes);
      return ensemble.journal;
    }

    itOnRuntimes('is ready when it has one leader and two followers', async ({ nodes }) => {
      const roles = await Promise.all(nodes.map(roleOf));
      assert.deepEqual([...roles].sort(), ['follower', 'follower', 'leader']);
      const versions = new Set(nodes.map(({ version }) => version));
      assert.equal(versions.size, 1);
      assert.match([...versions].join(), /^\d+\.\d+/);
    });

    itOnRuntimes('replicates writes and resets to every server', async ({ nodes, first }) => {
      const empty = await agreed(nodes);
      await put(first.endpoint, 'A');
      const written = await agreed(nodes);
      assert.notEqual(written, empty);
      for (const node of nodes) assert.equal(await get(node.endpoint), 'A');
      await Promise.all(nodes.map((node) => service.reset(node.endpoint)));
      assert.equal(await agreed(nodes), empty);
    });

    itOnRuntimes('has observers that reconnect after losing their connection', async ({ nodes, first }) => {
      await agreed(nodes);
      await assertObserverReconnects(first, prefix, 'packed', () => put(first.endpoint, 'packed'));
    });

    itOnRuntimes('reports the same changes to observers on every server', async ({ nodes, first }) => {
      const watched = await observed(nodes, prefix);
      await put(first.endpoint, 'A');
      for (const { seen } of watched) await seen.next(({ value }) => value === 'A');
      await service.reset(first.endpoint);
      for (const { seen } of watched) await seen.next(({ key, value }) => key.endsWith('42') && value === null);
      for (const { observation } of watched) await observation.close();
    });

    itOnRuntimes(
      'replaces a killed leader, reports changes to an observer across the election, and resyncs the old leader when it restarts without data',
      async (ensemble) => {
        const { leader, followers } = await whole(ensemble.nodes);
        await put(leader.endpoint, 'A');
        const [through, other] = followers as [ServerNode, ServerNode];
        const [{ seen, observation }] = (await observed([through], prefix)) as [Watched];
        await seen.next(({ value }) => value === 'A');
        await leader.kill();
        await until(followers, 'a new leader is elected', (roles) => [...roles].sort().join() === 'follower,leader');
        await service.reset(other.endpoint);
        await seen.next(({ key, value }) => key.endsWith('42') && value === null);
        await put(other.endpoint, 'B');
        await seen.next(({ value }) => value === 'B');
        await observation.refresh();
        await seen.next(({ value, cause }) => value === 'B' && cause === 'seen');
        await observation.close();
        const writer = await writing(ensemble);
        await leader.restart({ empty: true });
        await whole(ensemble.nodes);
        assert.equal(await get(leader.endpoint), 'B');
        await writer.agreed();
      },
    );

    itOnRuntimesInFullSuite('replaces a frozen leader, which steps down when it resumes', async (ensemble) => {
      const writer = await writing(ensemble);
      const { leader, followers } = await whole(ensemble.nodes);
      await leader.pause();
      await until(followers, 'a new leader is elected', (roles) => roles.includes('leader'));
      await writer.next();
      await leader.resume();
      await until([leader], 'the old leader becomes a follower', ([role]) => role === 'follower');
      await whole(ensemble.nodes);
      await writer.agreed();
    });

    itOnRuntimes(
      'rejects writes on a partitioned leader, elects a new leader, reports each role change, and converges after the partition heals',
      async (ensemble) => {
        const { nodes } = ensemble;
        const writer = await writing(ensemble);
        const { leader, followers } = await whole(nodes);
        const watched = await observed([leader, ...followers], 'standing');
        const [old, ...others] = watched.map(({ seen }) => seen) as [Observations, ...Observations[]];
        const hasRole = (role: string) => (one: { key: string; value: string | null }) =>
          one.key === 'standing' && one.value === role;
        await old.next(hasRole('leader'));
        for (const seen of others) await seen.next(hasRole('follower'));
        const ledger = ledgers[kind];
        const session = await ledger.open(leader.endpoint);
        await leader.peers?.cut();
        const refused = assert.rejects(session.write('from-the-minority'));
        await refused.finally(() => session.close());
        await until(nodes, 'a new leader is elected and the old leader steps down', (roles) =>
          nodes.every((node, i) => (node === leader ? roles[i] === 'undecided' : roles[i] !== 'undecided')),
        );
        await old.next(hasRole('undecided'));
        await Promise.any(others.map((seen) => seen.next(hasRole('leader'))));
        await writer.next();
        await assert.rejects(ledger.open(leader.endpoint).then((another) => another.write('from-the-minority')));
        await leader.peers?.heal();
        await until([leader], 'the old leader becomes a follower', ([role]) => role === 'follower');
        await old.next(hasRole('follower'));
        for (const { observation } of watched) await observation.close();
        await whole(nodes);
        await writer.agreed();
        for (const node of nodes) assert.ok(!(await ledger.names(node.endpoint)).includes('from-the-minority'));
      },
    );

    itOnRuntimesInFullSuite(
      'becomes unavailable without a quorum and recovers when the quorum returns',
      async (ensemble) => {
        const writer = await writing(ensemble);
        const { leader, followers } = await whole(ensemble.nodes);
        await Promise.all(followers.map((node) => node.kill()));
        await until([leader], 'the remaining server steps down', ([role]) => role === 'undecided');
        await Promise.all(followers.map((node) => node.restart()));
        await writer.next();
        await whole(ensemble.nodes);
        await writer.agreed();
      },
    );

    itOnRuntimes(
      'stays available without a partitioned server, keeps that server isolated across a restart, and resyncs it after the partition heals',
      async (ensemble) => {
        const { nodes, first } = ensemble;
        const writer = await writing(ensemble);
        await first.peers?.cut();
        const restarted = first.restart();
        restarted.catch(() => {});
        await until([first], 'the server is running without a leader', ([role]) => role === 'undecided');
        // The isolated server tries to reach its peers at least once a second. Meanwhile, the peers keep accepting
        // writes.
        for (const began = performance.now(); performance.now() - began < 1500; await writer.next()) {
          assert.match(await roleOf(first), /undecided|silent/);
        }
        await first.peers?.heal();
        await restarted;
        await whole(nodes);
        await writer.agreed();
      },
    );

    itOnRuntimes('leaves nothing behind when startup is canceled midway', async ({ name }) => {
      const place = runtimes[name]();
      const reason = new Error('canceled');
      const abort = new AbortController();
      const logged = Promise.withResolvers<void>();
      const group = newIds(kind);
      const options = startOptions({ group, signal: abort.signal, log: () => logged.resolve() });
      // Without its peers, the server writes log output but never becomes ready.
      const start = place.runtime.start(group[0] ?? '', kind, options);
      start.catch(() => {});
      await Promise.race([logged.promise, start]);
      abort.abort(reason);
      await assert.rejects(start, reason);
      await place.close();
      await leftNothing(place, group);
    });

    itOnRuntimes('leaves nothing behind when closed', async ({ place, nodes }) => {
      await place.close();
      await leftNothing(
        place,
        nodes.map(({ id }) => id),
      );
    });
  });
}

interface Watched {
  readonly seen: Observations;
  readonly observation: Observation;
}

/** Starts an observer on each server for the keys with the given prefix. */
function observed(nodes: readonly ServerNode[], prefix: string): Promise<Watched[]> {
  return Promise.all(
    nodes.map(async ({ kind, endpoint }) => {
      const seen = new Observations();
      return { seen, observation: await adminOf(kind).observe(endpoint, [prefix], seen.saw) };
    }),
  );
}

async function leftNothing(place: TestRuntime, ids: readonly string[]): Promise<void> {
  assert.deepEqual(ids.flatMap(foldersOf), []);
  await untilNone('leftover ensemble resources', 2000, () => place.left());
}
