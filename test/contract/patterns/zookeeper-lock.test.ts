/** The cases that the lock on ZooKeeper has to handle, each on the pattern, on both clients, and on a twin that does not. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { ZooKeeper } from '../../../src/learner-api/api.ts';
import type { Link } from '../../../src/network/link.ts';
import type { Library } from '../../../src/servers/zookeeper/connector/driver.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { Ensemble, libraries, soon, until } from '../support/zookeeper.ts';

type Pattern = typeof import('../../../src/patterns/zookeeper-lock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/zookeeper-lock.ts');
const path = '/locks/order-42';
/** Of sessions that a test has end, ms. */
const short = 2000;

const ensemble = new Ensemble();
let library: Library;
/** The test's own, which nothing disturbs and which watches nothing. */
let beside: ZooKeeper;

const queue = (): Promise<string[]> => beside.children(path).catch(() => []);
const queued = (count: number): Promise<void> =>
  until(async () => (await queue()).length === count, `${count} nodes in the queue`);

/** A client that counts what is asked of it. */
async function counting(): Promise<{ client: ZooKeeper; asked: Record<string, number> }> {
  const asked: Record<string, number> = {};
  const client = new Proxy(await ensemble.client(library), {
    get(target, name: keyof ZooKeeper) {
      const value = target[name];
      if (typeof value !== 'function') return value;
      return (...args: unknown[]) => {
        asked[name] = (asked[name] ?? 0) + 1;
        return Reflect.apply(value, target, args);
      };
    },
  });
  return { client, asked };
}

/** The answers of the server are lost from now on; the connection breaks, and comes back when `mend` is called. */
function loseReplies(link: Link): { mend(): void } {
  link.hold('replies');
  return {
    mend: () => {
      link.sever();
      link.flow();
    },
  };
}

/** A client some of whose requests go by `around`. */
function instead(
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
    name: 'makes one node though the answer to its making is lost',
    bug: [["=== 'ConnectionLoss') this.#unsure = true;", "=== 'ConnectionLoss') continue;"]],
    async run({ acquireZooKeeperLock }) {
      await beside.create('/locks', '', 'persistent');
      await beside.create(path, '', 'persistent');
      const { client, link } = await ensemble.linked(library);
      const { mend } = loseReplies(link);
      const acquiring = acquireZooKeeperLock(client, path);
      await queued(1);
      mend();
      await soon(acquiring, 'the lock is found to be ours', 3000);
      assert.equal((await queue()).length, 1);
    },
  },
  {
    name: 'makes the queue though the connection broke before that was asked for',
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
        'the lock is ours',
        3000,
      );
      assert.equal((await queue()).length, 1);
    },
  },
  {
    name: 'keeps the order, and lets nobody in early, when a waiter in the middle dies',
    bug: [['      // Whoever was before us', '      return this.#at(ours);\n      // Whoever was before us']],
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
        // It waits: what is before it has been asked for.
        await until(() => name === 'A' || counted.asked['get'] === 1, `${name} waits`);
      }
      await until(() => entered.length > 0, 'A has the lock');
      await clients.get('C')?.client.close();
      const { asked } = clients.get('D') ?? assert.fail();
      await until(() => entered.includes('D') || asked['get'] === 2, 'D has looked again');
      assert.deepEqual(entered, ['A']);
      for (const next of ['A', 'B', 'D', 'E']) {
        await until(() => locks.has(next), `${next} has the lock`);
        assert.equal(await locks.get(next)?.release(), true);
      }
      assert.deepEqual(entered, ['A', 'B', 'D', 'E']);
    },
  },
  {
    name: 'wakes one of 50 waiters at a release, for at most five requests an acquisition',
    bug: [['this.#change(this.#at(before)', 'this.#change(this.#at(queue[0] ?? before)']],
    async run({ acquireZooKeeperLock }) {
      const first = await acquireZooKeeperLock(await ensemble.client(library), path);
      const waiters = await Promise.all(Array.from({ length: 50 }, () => counting()));
      const acquired: Record<string, number>[] = [];
      for (const { client, asked } of waiters) {
        acquireZooKeeperLock(client, path).then(
          () => acquired.push(asked),
          () => {},
        );
      }
      await until(
        async () => (await ensemble.counted('watch_count')) > 0 && (await queue()).length === 51,
        'all queue',
      );
      await until(() => waiters.every(({ asked }) => (asked['get'] ?? 0) > 0), 'all wait');
      await until(() => watching(50), 'all watch');
      const before = await ensemble.watchEvents();
      assert.equal(await first.release(), true);
      await until(() => acquired.length > 0, 'the next has the lock');
      assert.equal((await ensemble.watchEvents()) - before, 1);
      const [asked = {}] = acquired;
      const requests = ['create', 'children', 'get', 'exists'].map((name) => asked[name] ?? 0);
      assert.ok(requests.reduce((sum, count) => sum + count) <= 5, JSON.stringify(asked));
    },
  },
  {
    name: 'stops the work while the connection is broken',
    bug: [
      ["this.#place.client.state === 'connected' && this.#place.alive", 'this.#place.alive'],
      ["this.#sure = false;\n      if (state === 'lost')", "if (state === 'lost')"],
    ],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      const lock = await acquireZooKeeperLock(client, path);
      assert.equal(lock.held, true);
      const heldThen: boolean[] = [];
      client.onState((state) => state === 'suspended' && heldThen.push(lock.held));
      link.sever();
      await until(() => heldThen.length > 0, 'the broken connection is noticed');
      assert.deepEqual(heldThen, [false]);
    },
  },
  {
    name: 'goes on after a broken connection, in the same session and with the same node',
    bug: [["if (state === 'lost') this.#lose();", "if (state !== 'connected') this.#lose();"]],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      const lock = await acquireZooKeeperLock(client, path);
      const [states, { session }] = [[] as string[], client];
      client.onState((state) => states.push(state));
      link.sever();
      await until(() => states.includes('suspended'), 'the broken connection is noticed');
      assert.equal(await soon(lock.confirm(), 'it is known again whose the lock is'), true);
      assert.equal(lock.held, true);
      assert.equal(client.session, session);
      assert.deepEqual(states, ['suspended', 'connected']);
      assert.equal(await lock.release(), true);
      assert.deepEqual(await queue(), []);
    },
  },
  {
    name: 'does not go on when its node is gone after a broken connection',
    bug: [['if (!this.#sure) this.#lose();', '']],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      const lock = await acquireZooKeeperLock(client, path);
      link.hold('requests');
      link.sever();
      await until(() => client.state === 'suspended', 'the broken connection is noticed');
      await beside.delete(lock.node);
      link.flow();
      await until(() => lock.lost.aborted, 'the holder is told', 3000);
      assert.equal(lock.held, false);
    },
  },
  {
    name: 'says that it is lost before another is in, when it is cut off for twice the session',
    bug: [["if (state === 'lost') this.#lose();", '']],
    async run({ acquireZooKeeperLock }) {
      const said: string[] = [];
      const a = await ensemble.linked(library, short);
      const lock = await acquireZooKeeperLock(a.client, path);
      lock.lost.addEventListener('abort', () => said.push('A: lost'));
      const b = acquireZooKeeperLock(await ensemble.client(library), path).then(() => said.push('B: in'));
      await queued(2);
      const cut = performance.now();
      a.link.cut();
      await soon(b, 'B has the lock');
      await until(() => performance.now() > cut + 2 * a.client.sessionTimeout, 'twice the session');
      assert.deepEqual(said, ['A: lost', 'B: in']);
      assert.equal(lock.held, false);
    },
  },
  {
    name: 'touches no other’s node when it is released after it was lost',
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
      const { node } = await soon(b, 'B has the lock');
      a.link.flow();
      await until(() => a.client.state === 'connected', 'A has another session');
      assert.equal(await lock.release(), false);
      assert.ok(await beside.exists(node), 'B’s node is gone');
    },
  },
  {
    name: 'waits on in its next session when the one it waited in is lost',
    bug: [["if (!signal?.aborted && codeOf(error) === 'SessionExpired') continue;", '']],
    async run({ acquireZooKeeperLock }) {
      const lock = await acquireZooKeeperLock(await ensemble.client(library), path);
      const b = await ensemble.linked(library, short);
      const waiting = acquireZooKeeperLock(b.client, path).then(
        () => 'the lock',
        (error: Error) => error.name,
      );
      await queued(2);
      b.link.cut();
      await until(() => b.client.state === 'lost', 'B has lost its session');
      b.link.flow();
      await until(() => b.client.state === 'connected', 'B has another session');
      await lock.release();
      assert.equal(await soon(waiting, 'B has the lock'), 'the lock');
    },
  },
  {
    name: 'leaves no node when the wait is given up',
    bug: [['place.abandon().catch(() => {});', '']],
    async run({ acquireZooKeeperLock }) {
      const lock = await acquireZooKeeperLock(await ensemble.client(library), path);
      const giveUp = new AbortController();
      const waiting = acquireZooKeeperLock(await ensemble.client(library), path, { signal: giveUp.signal });
      await queued(2);
      giveUp.abort(new Error('given up'));
      await rejected(waiting, 'given up');
      await queued(1);
      assert.deepEqual(await queue(), [lock.node.slice(path.length + 1)]);
    },
  },
  {
    name: 'leaves no node when the wait is given up before its making is answered',
    bug: [
      [
        'const names = await this.#listAll().catch((error) => {\n      // No queue, or',
        'const names = await Promise.resolve([]).catch((error) => {\n      // No queue, or',
      ],
    ],
    async run({ acquireZooKeeperLock }) {
      await beside.create('/locks', '', 'persistent');
      await beside.create(path, '', 'persistent');
      const { client, link } = await ensemble.linked(library);
      const { mend } = loseReplies(link);
      const giveUp = new AbortController();
      const waiting = acquireZooKeeperLock(client, path, { signal: giveUp.signal });
      await queued(1);
      giveUp.abort(new Error('given up'));
      // It does not wait for the server, which is silent.
      await rejected(waiting, 'given up');
      mend();
      await queued(0);
    },
  },
  {
    name: 'leaves none of its nodes behind, though it has made two',
    bug: [['if (this.#unsure) await this.abandon();', '']],
    async run({ acquireZooKeeperLock }) {
      const { client, link } = await ensemble.linked(library);
      await beside.create('/locks', '', 'persistent');
      await beside.create(path, '', 'persistent');
      let lags = false;
      // The server that it comes to after the lost answer does not have the node yet: the first list is without it.
      const lagging = instead(client, ['children'], async (ask) => {
        const names = await ask();
        if (!lags) return names;
        lags = false;
        return [];
      });
      const { mend } = loseReplies(link);
      const acquiring = acquireZooKeeperLock(lagging, path);
      await queued(1);
      lags = true;
      mend();
      const lock = await soon(acquiring, 'the lock is found to be ours', 5000);
      assert.equal((await queue()).length, 2);
      await lock.release();
      assert.deepEqual(await queue(), []);
    },
  },
  {
    name: 'watches nothing that has gone before it looked',
    bug: [['if (!this.client.get)', 'if (this.client.get)']],
    async run({ acquireZooKeeperLock }) {
      const first = await acquireZooKeeperLock(await ensemble.client(library), path);
      // The node before goes between the list and the look at it.
      const look = instead(await ensemble.client(library), ['get', 'exists'], async (ask) => {
        await beside.delete(first.node).catch(() => {});
        return ask();
      });
      await soon(acquireZooKeeperLock(look, path), 'the lock is ours');
      assert.equal(await ensemble.counted('watch_count'), 0);
    },
  },
  {
    name: 'goes by the number at the end of a name, not by what is before it',
    bug: [['.sort((a, b) => numberOf(a) - numberOf(b))', '.sort()']],
    async run({ acquireZooKeeperLock }) {
      await beside.create('/locks', '', 'persistent');
      await beside.create(path, '', 'persistent');
      const first = await beside.create(`${path}/ffffffffffffffffffffffffffffffff-lock-`, '', 'ephemeral-sequential');
      const { client, asked } = await counting();
      let entered = false;
      const acquiring = acquireZooKeeperLock(client, path).then(() => {
        entered = true;
      });
      await until(() => entered || asked['get'] === 1, 'it waits');
      assert.equal(entered, false);
      await beside.delete(first);
      await soon(acquiring, 'the lock is ours');
    },
  },
  {
    name: 'has the transaction that made its node for a fence, which grows',
    bug: [['return stat.czxid;', 'return BigInt(numberOf(this.node));']],
    async run({ acquireZooKeeperLock }) {
      const fences: bigint[] = [];
      for (const client of [await ensemble.client(library), await ensemble.client(library)]) {
        const lock = await acquireZooKeeperLock(client, path);
        const fence = await lock.fence();
        assert.equal(fence, (await beside.exists(lock.node))?.czxid);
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

/** Fails the test unless the wait ends with this message. */
async function rejected(waiting: Promise<unknown>, message: string): Promise<void> {
  const outcome = await soon(
    waiting.then(
      () => 'the lock',
      (error: Error) => error.message,
    ),
    'the wait ends',
  );
  assert.equal(outcome, message);
}

describe('the lock on ZooKeeper', function () {
  this.timeout(40_000);

  before(() => ensemble.start());
  after(() => ensemble.close());
  afterEach(() => ensemble.clear());

  for (const [name, load] of Object.entries(libraries)) {
    describe(`by ${name}`, () => {
      beforeEach(async () => {
        library = await load();
        beside = await ensemble.client(library);
      });

      for (const { name: what, bug, run } of cases) {
        it(what, async () => run(await import('../../../src/patterns/zookeeper-lock.ts')));
        if (name !== 'node-zookeeper-client') continue;
        itOnMutant(`${what}: its twin does not`, async () => {
          const twin = await mutantOf<Pattern>(file, bug);
          await assert.rejects(run(twin), assert.AssertionError);
        });
      }
    });
  }
});
