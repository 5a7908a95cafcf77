/**
 * Tests the ZooKeeper lock with the native and JavaScript client libraries. Each test case must pass against the real
 * implementation and fail against a mutant (a copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { ZooKeeper } from '../../../src/common/learner-api/api.ts';
import type { Link } from '../../../src/servers/network/link.ts';
import type { Library } from '../../../src/servers/zookeeper/connector/driver.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { Ensemble, libraries, soon, until } from '../support/zookeeper.ts';

type Pattern = typeof import('../../../src/patterns/zookeeper-lock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/zookeeper-lock.ts');
const path = '/locks/order-42';
/** Session timeout in milliseconds for tests that let a session expire. */
const short = 2000;

const ensemble = new Ensemble();
let library: Library;
/** A client for test setup and assertions. This client is not affected by faults and sets no watches. */
let control: ZooKeeper;

const queue = (): Promise<string[]> => control.children(path).catch(() => []);
const queued = (count: number): Promise<void> =>
  until(async () => (await queue()).length === count, `the queue length is ${count}`);

/** Connects a client that counts the calls to each of its methods. */
async function counting(): Promise<{ client: ZooKeeper; calls: Record<string, number> }> {
  const calls: Record<string, number> = {};
  const client = new Proxy(await ensemble.client(library), {
    get(target, name: keyof ZooKeeper) {
      const value = target[name];
      if (typeof value !== 'function') return value;
      return (...args: unknown[]) => {
        calls[name] = (calls[name] ?? 0) + 1;
        return Reflect.apply(value, target, args);
      };
    },
  });
  return { client, calls };
}

/**
 * Starts blocking the server's responses. The returned `heal` function resets the connection, which discards the
 * blocked responses. The client can then reconnect.
 */
function loseReplies(link: Link): { heal(): void } {
  link.hold('replies');
  return {
    heal: () => {
      link.sever();
      link.flow();
    },
  };
}

/** Wraps a client so that calls to the named methods go through `around`. */
function intercept(
  client: ZooKeeper,
  names: readonly (keyof ZooKeeper)[],
  around: (ask: () => Promise<unknown>) => Promise<unknown>,
): ZooKeeper {
  return new Proxy(client, {
    get(target, name: keyof ZooKeeper) {
      const value = target[name];
      if (typeof value !== 'function') return value;
      const ask = (...args: unknown[]): unknown => Reflect.apply(value, target, args);
      return names.includes(name) ? (...args: unknown[]) => around(async () => ask(...args)) : ask;
    },
  });
}

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

const cases: readonly Case[] = [
  {
    name: 'creates only one node when the response to `create` is lost',
    bug: [["=== 'ConnectionLoss') this.#unsure = true;", "=== 'ConnectionLoss') continue;"]],
    async run({ acquireZooKeeperLock }) {
      await control.create('/locks', '', 'persistent');
      await control.create(path, '', 'persistent');
      const { client, link } = await ensemble.linked(library);
      const { heal } = loseReplies(link);
      const acquiring = acquireZooKeeperLock(client, path);
      await queued(1);
      heal();
      await soon(acquiring, 'the client recognizes its own lock', 3000);
      assert.equal((await queue()).length, 1);
    },
  },
  {
    name: 'creates the parent node when the connection breaks before the first request arrives',
    bug: [["if (codeOf(error) !== 'NoNode') throw error;", 'throw error;']],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      link.hold('requests');
      const acquiring = acquireZooKeeperLock(client, path);
      await link.held('requests');
      link.sever();
      link.flow();
      await soon(
        acquiring.catch((error) => assert.fail(`${error}`)),
        'the client acquires the lock',
        3000,
      );
      assert.equal((await queue()).length, 1);
    },
  },
  {
    name: 'preserves FIFO order and mutual exclusion when a waiter in the middle of the queue crashes',
    bug: [['      // List the queue again', '      return this.#at(ours);\n      // List the queue again']],
    async run({ acquireZooKeeperLock }) {
      const entered: string[] = [];
      const locks = new Map<string, Awaited<ReturnType<Pattern['acquireZooKeeperLock']>>>();
      const clients = new Map<string, Awaited<ReturnType<typeof counting>>>();
      for (const name of 'ABCDE') {
        const counted = await counting();
        clients.set(name, counted);
        acquireZooKeeperLock(counted.client, path).then(
          (lock) => {
            entered.push(name);
            locks.set(name, lock);
          },
          () => {},
        );
        await queued(clients.size);
        // A client is waiting once it has called `get` to watch its predecessor.
        await until(() => name === 'A' || counted.calls['get'] === 1, `${name} is waiting`);
      }
      await until(() => entered.length > 0, 'A holds the lock');
      await clients.get('C')?.client.close();
      const { calls } = clients.get('D') ?? assert.fail();
      await until(() => entered.includes('D') || calls['get'] === 2, 'D has rechecked the queue');
      assert.deepEqual(entered, ['A']);
      for (const next of ['A', 'B', 'D', 'E']) {
        await until(() => locks.has(next), `${next} holds the lock`);
        assert.equal(await locks.get(next)?.release(), true);
      }
      assert.deepEqual(entered, ['A', 'B', 'D', 'E']);
    },
  },
  {
    name: 'wakes only one of 50 waiters on release, and uses at most five requests per acquisition',
    bug: [['this.#change(this.#at(before)', 'this.#change(this.#at(queue[0] ?? before)']],
    async run({ acquireZooKeeperLock }) {
      const first = await acquireZooKeeperLock(await ensemble.client(library), path);
      const waiters = await Promise.all(Array.from({ length: 50 }, () => counting()));
      const acquired: Record<string, number>[] = [];
      for (const { client, calls } of waiters) {
        acquireZooKeeperLock(client, path).then(
          () => acquired.push(calls),
          () => {},
        );
      }
      await until(
        async () => (await ensemble.counted('watch_count')) > 0 && (await queue()).length === 51,
        'all clients are queued',
      );
      await until(() => waiters.every(({ calls }) => (calls['get'] ?? 0) > 0), 'all clients are waiting');
      await until(() => watching(50), 'all watches are set');
      const before = await ensemble.watchEvents();
      assert.equal(await first.release(), true);
      await until(() => acquired.length > 0, 'the next client holds the lock');
      assert.equal((await ensemble.watchEvents()) - before, 1);
      const [calls = {}] = acquired;
      const requests = ['create', 'children', 'get', 'exists'].map((name) => calls[name] ?? 0);
      assert.ok(requests.reduce((sum, count) => sum + count) <= 5, JSON.stringify(calls));
    },
  },
  {
    name: 'reports the lock as not held while disconnected',
    bug: [
      ["this.#contender.client.state === 'connected' && this.#contender.alive", 'this.#contender.alive'],
      ["this.#sure = false;\n      if (state === 'lost')", "if (state === 'lost')"],
    ],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      const lock = await acquireZooKeeperLock(client, path);
      assert.equal(lock.held, true);
      const heldThen: boolean[] = [];
      client.onState((state) => state === 'suspended' && heldThen.push(lock.held));
      link.sever();
      await until(() => heldThen.length > 0, 'the client detects the disconnection');
      assert.deepEqual(heldThen, [false]);
    },
  },
  {
    name: 'keeps the same session and node after reconnecting',
    bug: [["if (state === 'lost') this.#lose();", "if (state !== 'connected') this.#lose();"]],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      const lock = await acquireZooKeeperLock(client, path);
      const [states, { session }] = [[] as string[], client];
      client.onState((state) => states.push(state));
      link.sever();
      await until(() => states.includes('suspended'), 'the client detects the disconnection');
      assert.equal(await soon(lock.confirm(), 'the client confirms that it holds the lock'), true);
      assert.equal(lock.held, true);
      assert.equal(client.session, session);
      assert.deepEqual(states, ['suspended', 'connected']);
      assert.equal(await lock.release(), true);
      assert.deepEqual(await queue(), []);
    },
  },
  {
    name: 'reports the lock as lost when its node is gone after reconnecting',
    bug: [['if (!this.#sure) this.#lose();', '']],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      const lock = await acquireZooKeeperLock(client, path);
      link.hold('requests');
      link.sever();
      await until(() => client.state === 'suspended', 'the client detects the disconnection');
      await control.delete(lock.node);
      link.flow();
      await until(() => lock.lost.aborted, 'the holder is notified', 3000);
      assert.equal(lock.held, false);
    },
  },
  {
    name: 'reports the loss before another client acquires the lock, when partitioned for twice the session timeout',
    bug: [["if (state === 'lost') this.#lose();", '']],
    async run({ acquireZooKeeperLock }) {
      const events: string[] = [];
      const a = await ensemble.linked(library, short);
      const lock = await acquireZooKeeperLock(a.client, path);
      lock.lost.addEventListener('abort', () => events.push('A: lost'));
      const b = acquireZooKeeperLock(await ensemble.client(library), path).then(() => events.push('B: acquired'));
      await queued(2);
      const cut = performance.now();
      a.link.cut();
      await soon(b, 'B holds the lock');
      await until(() => performance.now() > cut + 2 * a.client.sessionTimeout, 'twice the session timeout has passed');
      assert.deepEqual(events, ['A: lost', 'B: acquired']);
      assert.equal(lock.held, false);
    },
  },
  {
    name: "does not delete another client's node when releasing a lost lock",
    bug: [
      ['if (!this.alive) throw new SessionOver();', ''],
      [
        'return this.client.delete(node);',
        "return this.#list().then(([first = '']) => this.client.delete(this.#at(first)));",
      ],
    ],
    async run({ acquireZooKeeperLock }) {
      const a = await ensemble.linked(library, short);
      const lock = await acquireZooKeeperLock(a.client, path);
      const b = acquireZooKeeperLock(await ensemble.client(library), path);
      await queued(2);
      a.link.cut();
      const { node } = await soon(b, 'B holds the lock');
      a.link.flow();
      await until(() => a.client.state === 'connected', 'A has a new session');
      assert.equal(await lock.release(), false);
      assert.ok(await control.exists(node), "B's node was deleted");
    },
  },
  {
    name: 'rejoins the queue with a new session when its session expires while waiting',
    bug: [["if (!signal?.aborted && codeOf(error) === 'SessionExpired') continue;", '']],
    async run({ acquireZooKeeperLock }) {
      const lock = await acquireZooKeeperLock(await ensemble.client(library), path);
      const b = await ensemble.linked(library, short);
      const waiting = acquireZooKeeperLock(b.client, path).then(
        () => 'acquired',
        (error: Error) => error.name,
      );
      await queued(2);
      b.link.cut();
      await until(() => b.client.state === 'lost', 'B has lost its session');
      b.link.flow();
      await until(() => b.client.state === 'connected', 'B has a new session');
      await lock.release();
      assert.equal(await soon(waiting, 'B holds the lock'), 'acquired');
    },
  },
  {
    name: 'leaves no node behind when the wait is aborted',
    bug: [['place.abandon().catch(() => {});', '']],
    async run({ acquireZooKeeperLock }) {
      const lock = await acquireZooKeeperLock(await ensemble.client(library), path);
      const giveUp = new AbortController();
      const waiting = acquireZooKeeperLock(await ensemble.client(library), path, { signal: giveUp.signal });
      await queued(2);
      giveUp.abort(new Error('caller aborted'));
      await rejected(waiting, 'caller aborted');
      await queued(1);
      assert.deepEqual(await queue(), [lock.node.slice(path.length + 1)]);
    },
  },
  {
    name: 'leaves no node behind when the wait is aborted before the response to `create` arrives',
    bug: [
      [
        'const names = await this.#listAll().catch((error) => {\n      // If the parent node',
        'const names = await Promise.resolve([]).catch((error) => {\n      // If the parent node',
      ],
    ],
    async run({ acquireZooKeeperLock }) {
      await control.create('/locks', '', 'persistent');
      await control.create(path, '', 'persistent');
      const { client, link } = await ensemble.linked(library);
      const { heal } = loseReplies(link);
      const giveUp = new AbortController();
      const waiting = acquireZooKeeperLock(client, path, { signal: giveUp.signal });
      await queued(1);
      giveUp.abort(new Error('caller aborted'));
      // The call must reject without waiting for the unresponsive server.
      await rejected(waiting, 'caller aborted');
      heal();
      await queued(0);
    },
  },
  {
    name: 'deletes both nodes on release when a retry created a duplicate',
    bug: [['if (this.#unsure) await this.abandon();', '']],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      await control.create('/locks', '', 'persistent');
      await control.create(path, '', 'persistent');
      let lags = false;
      // After the response is lost, simulate reconnecting to a lagging server. The first `children` call on that server
      // does not return the new node.
      const lagging = intercept(client, ['children'], async (ask) => {
        const names = await ask();
        if (!lags) return names;
        lags = false;
        return [];
      });
      const { heal } = loseReplies(link);
      const acquiring = acquireZooKeeperLock(lagging, path);
      await queued(1);
      lags = true;
      heal();
      const lock = await soon(acquiring, 'the client recognizes its own lock', 5000);
      assert.equal((await queue()).length, 2);
      await lock.release();
      assert.deepEqual(await queue(), []);
    },
  },
  {
    name: 'leaves no watch on a predecessor that was already deleted',
    bug: [['if (!this.client.get)', 'if (this.client.get)']],
    async run({ acquireZooKeeperLock }) {
      const first = await acquireZooKeeperLock(await ensemble.client(library), path);
      // Delete the predecessor after the client lists the queue, but before it sets the watch.
      const look = intercept(await ensemble.client(library), ['get', 'exists'], async (ask) => {
        await control.delete(first.node).catch(() => {});
        return ask();
      });
      await soon(acquireZooKeeperLock(look, path), 'the client acquires the lock');
      assert.equal(await ensemble.counted('watch_count'), 0);
    },
  },
  {
    name: 'orders nodes by sequence number, not by name prefix',
    bug: [['.sort((a, b) => numberOf(a) - numberOf(b))', '.sort()']],
    async run({ acquireZooKeeperLock }) {
      await control.create('/locks', '', 'persistent');
      await control.create(path, '', 'persistent');
      const first = await control.create(`${path}/ffffffffffffffffffffffffffffffff-lock-`, '', 'ephemeral-sequential');
      const { client, calls } = await counting();
      let entered = false;
      const acquiring = acquireZooKeeperLock(client, path).then(() => {
        entered = true;
      });
      await until(() => entered || calls['get'] === 1, 'the client is waiting');
      assert.equal(entered, false);
      await control.delete(first);
      await soon(acquiring, 'the client acquires the lock');
    },
  },
  {
    name: "uses its node's creation zxid as an increasing fencing token",
    bug: [['return stat.czxid;', 'return BigInt(numberOf(this.node));']],
    async run({ acquireZooKeeperLock }) {
      const fences: bigint[] = [];
      for (const client of [await ensemble.client(library), await ensemble.client(library)]) {
        const lock = await acquireZooKeeperLock(client, path);
        const fence = await lock.fence();
        assert.equal(fence, (await control.exists(lock.node))?.czxid);
        assert.equal(await lock.release(), true);
        fences.push(fence);
      }
      const [before = 0n, after = 0n] = fences;
      assert.ok(after > before);
    },
  },
];

async function watching(count: number): Promise<boolean> {
  return (await ensemble.counted('watch_count')) === count;
}

/** Asserts that the wait rejects with the given message. */
async function rejected(waiting: Promise<unknown>, message: string): Promise<void> {
  const outcome = await soon(
    waiting.then(
      () => 'acquired',
      (error: Error) => error.message,
    ),
    'the wait ends',
  );
  assert.equal(outcome, message);
}

describe('ZooKeeper lock', function () {
  this.timeout(40_000);

  before(() => ensemble.start());
  after(() => ensemble.close());
  afterEach(() => ensemble.clear());

  for (const [name, load] of Object.entries(libraries)) {
    describe(`with ${name}`, () => {
      beforeEach(async () => {
        library = await load();
        control = await ensemble.client(library);
      });

      for (const { name: what, bug, run } of cases) {
        it(what, async () => run(await import('../../../src/patterns/zookeeper-lock.ts')));
        if (name !== 'node-zookeeper-client') continue;
        itOnMutant(`${what} (detects the mutant)`, async () => {
          const mutant = await mutantOf<Pattern>(file, bug);
          await assert.rejects(run(mutant), assert.AssertionError);
        });
      }
    });
  }
});
