/** What several servers that are one promise, of ZooKeeper and of Consul, on processes and in containers, whatever is done to one of its servers. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { releaseAll } from '../../../src/runtimes/cleanup/sweep.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import type { Observation } from '../../../src/servers/core/admin.ts';
import { adminOf } from '../../../src/servers/registry.ts';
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

/** An ensemble under test, and who writes to it all the time. */
interface Tested {
  readonly name: keyof typeof runtimes;
  readonly place: TestRuntime;
  readonly nodes: readonly ServerNode[];
  readonly first: ServerNode;
  journal?: Journal;
}

/** Ensembles of processes are struck in the scenes of their labs, too. */
const tested = isFullSuite ? (['processes', 'containers'] as const) : (['containers'] as const);

/** Call in a test file, once for a kind. What it promises is proven on the runtimes side by side: most of it is waiting. */
export function ensembleContract(kind: EnsembleKind): void {
  const service = adminOf(kind);
  const { put, get, prefix } = serverOperations[kind];
  after(() => releaseAll());

  describe(`an ensemble of ${kind} processes`, function () {
    this.timeout(200_000);
    const place = processesRuntime();
    after(() => place.close());

    it('has no way around our links, and listens on loopback only', async () => {
      const nodes = await Promise.all(startAll(place, kind));
      const [first = assert.fail()] = nodes;
      // The one with the lowest id calls the others, and these call it back at the address that it tells them.
      await first.kill();
      await first.restart();
      await whole(nodes);
      const pids = nodes.map(({ endpoint }) => pidListeningOn(endpoint.port) ?? assert.fail(`${endpoint.port}`));
      assert.deepEqual(connectionsBetween(pids, pids), []);
      assert.ok(connectionsBetween(pids, [process.pid]).length >= 4);
      const sockets = (): ReturnType<typeof socketsListenedOnBy> => pids.flatMap(socketsListenedOnBy);
      // The kernel's list may lack some that are there while others come and go.
      for (const began = performance.now(); sockets().length < 7; await delay(20)) {
        assert.ok(performance.now() - began < 10_000, `they listen on ${sockets().length} ports only`);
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

    /** A test of each of them. */
    function promises(what: string, prove: (ensemble: Tested) => Promise<unknown>): void {
      it(what, () => each(ensembles, prove));
    }

    /** The same of what the servers do by themselves: nothing of ours is in it that a server alone does not show. */
    const promisesInProof: typeof promises = (what, prove) => itInFullSuite(what, () => each(ensembles, prove));

    /** Somebody writes all the time. */
    async function writing(ensemble: Tested): Promise<Journal> {
      ensemble.journal = await Journal.begin(kind, ensemble.nodes);
      return ensemble.journal;
    }

    promises('is ready when one leads and two follow', async ({ nodes }) => {
      const roles = await Promise.all(nodes.map(roleOf));
      assert.deepEqual([...roles].sort(), ['follower', 'follower', 'leader']);
      const versions = new Set(nodes.map(({ version }) => version));
      assert.equal(versions.size, 1);
      assert.match([...versions].join(), /^\d+\.\d+/);
    });

    promises('is one: written through one, read, emptied and compared through the others', async ({ nodes, first }) => {
      const empty = await agreed(nodes);
      await put(first.endpoint, 'A');
      const written = await agreed(nodes);
      assert.notEqual(written, empty);
      for (const node of nodes) assert.equal(await get(node.endpoint), 'A');
      await Promise.all(nodes.map((node) => service.reset(node.endpoint)));
      assert.equal(await agreed(nodes), empty);
    });

    promises('has observers that reconnect after losing their connection', async ({ nodes, first }) => {
      await agreed(nodes);
      await assertObserverReconnects(first, prefix, 'packed', () => put(first.endpoint, 'packed'));
    });

    promises('tells its observers the same, through whichever server', async ({ nodes, first }) => {
      const watched = await observed(nodes, prefix);
      await put(first.endpoint, 'A');
      for (const { seen } of watched) await seen.next(({ value }) => value === 'A');
      await service.reset(first.endpoint);
      for (const { seen } of watched) await seen.next(({ key, value }) => key.endsWith('42') && value === null);
      for (const { observation } of watched) await observation.close();
    });

    promises(
      'elects another when the leader is killed, tells an observer what has changed meanwhile, and fills the dead one that comes back empty',
      async (ensemble) => {
        const { leader, followers } = await whole(ensemble.nodes);
        await put(leader.endpoint, 'A');
        const [through, other] = followers as [ServerNode, ServerNode];
        const [{ seen, observation }] = (await observed([through], prefix)) as [Watched];
        await seen.next(({ value }) => value === 'A');
        await leader.kill();
        await until(followers, 'one of the others leads', (roles) => [...roles].sort().join() === 'follower,leader');
        await service.reset(other.endpoint);
        await seen.next(({ key, value }) => key.endsWith('42') && value === null);
        await put(other.endpoint, 'B');
        await seen.next(({ value }) => value === 'B');
        await observation.look();
        await seen.next(({ value, cause }) => value === 'B' && cause === 'seen');
        await observation.close();
        const writer = await writing(ensemble);
        await leader.restart({ empty: true });
        await whole(ensemble.nodes);
        assert.equal(await get(leader.endpoint), 'B');
        await writer.agreed();
      },
    );

    promisesInProof(
      'elects another when the leader is frozen, which steps down when it is thawed',
      async (ensemble) => {
        const writer = await writing(ensemble);
        const { leader, followers } = await whole(ensemble.nodes);
        await leader.pause();
        await until(followers, 'one of the others leads', (roles) => roles.includes('leader'));
        await writer.next();
        await leader.resume();
        await until([leader], 'the old one follows', ([role]) => role === 'follower');
        await whole(ensemble.nodes);
        await writer.agreed();
      },
    );

    promises(
      'refuses where the leader is cut off from the others, elects among these, says so of each to who asks, and agrees when that is healed',
      async (ensemble) => {
        const { nodes } = ensemble;
        const writer = await writing(ensemble);
        const { leader, followers } = await whole(nodes);
        const watched = await observed([leader, ...followers], 'standing');
        const [old, ...others] = watched.map(({ seen }) => seen) as [Observations, ...Observations[]];
        const says = (role: string) => (one: { key: string; value: string | null }) =>
          one.key === 'standing' && one.value === role;
        await old.next(says('leader'));
        for (const seen of others) await seen.next(says('follower'));
        const ledger = ledgers[kind];
        const session = await ledger.open(leader.endpoint);
        await leader.peers?.cut();
        const refused = assert.rejects(session.write('from-the-minority'));
        await refused.finally(() => session.close());
        await until(nodes, 'one of the others leads, and the old one does not', (roles) =>
          nodes.every((node, i) => (node === leader ? roles[i] === 'undecided' : roles[i] !== 'undecided')),
        );
        await old.next(says('undecided'));
        await Promise.any(others.map((seen) => seen.next(says('leader'))));
        await writer.next();
        await assert.rejects(ledger.open(leader.endpoint).then((another) => another.write('from-the-minority')));
        await leader.peers?.heal();
        await until([leader], 'the old one follows', ([role]) => role === 'follower');
        await old.next(says('follower'));
        for (const { observation } of watched) await observation.close();
        await whole(nodes);
        await writer.agreed();
        for (const node of nodes) assert.ok(!(await ledger.names(node.endpoint)).includes('from-the-minority'));
      },
    );

    promisesInProof('refuses when most of it is gone, and is there again when that comes back', async (ensemble) => {
      const writer = await writing(ensemble);
      const { leader, followers } = await whole(ensemble.nodes);
      await Promise.all(followers.map((node) => node.kill()));
      await until([leader], 'the last one refuses', ([role]) => role === 'undecided');
      await Promise.all(followers.map((node) => node.restart()));
      await writer.next();
      await whole(ensemble.nodes);
      await writer.agreed();
    });

    promises(
      'goes on without one that is cut off, keeps it out when it is started again, and tells it all when that is healed',
      async (ensemble) => {
        const { nodes, first } = ensemble;
        const writer = await writing(ensemble);
        await first.peers?.cut();
        const restarted = first.restart();
        restarted.catch(() => {});
        await until([first], 'it runs, and knows of no leader', ([role]) => role === 'undecided');
        // It asks the others again and again, each second at the latest; they go on meanwhile.
        for (const began = performance.now(); performance.now() - began < 1500; await writer.next()) {
          assert.match(await roleOf(first), /undecided|silent/);
        }
        await first.peers?.heal();
        await restarted;
        await whole(nodes);
        await writer.agreed();
      },
    );

    promises('leaves nothing when its start is given up half-way', async ({ name }) => {
      const place = runtimes[name]();
      const reason = new Error('given up');
      const abort = new AbortController();
      const heard = Promise.withResolvers<void>();
      const group = newIds(kind);
      const options = startOptions({ group, signal: abort.signal, log: () => heard.resolve() });
      // Without the others it is never ready, and says so.
      const start = place.runtime.start(group[0] ?? '', kind, options);
      start.catch(() => {});
      await Promise.race([heard.promise, start]);
      abort.abort(reason);
      await assert.rejects(start, reason);
      await place.close();
      await leftNothing(place, group);
    });

    promises('leaves nothing', async ({ place, nodes }) => {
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

/** What an observer of each of these sees of keys that begin like this. */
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
  await untilNone('of the ensemble', 2000, () => place.left());
}
