/** The cases that RedLock has to handle, on five servers, each on the pattern and on twins that do not. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import { Link } from '../../../src/network/link.ts';
import type { RedlockNode } from '../../../src/patterns/redlock.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { patternRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/redlock.ts');

const file = join(import.meta.dirname, '../../../src/patterns/redlock.ts');
const place = processesRuntime();
const key = 'lock:a';
const ttl = 1000;
// A busy machine may need longer than the limit that a lock has by default.
const once = { ttl, tries: 1, nodeLimit: 400 };
// So long that whoever waits for a frozen master is told from whoever is slow.
const patient = { ttl: 60_000, tries: 1, nodeLimit: 6000 };

let nodes: ServerNode[] = [];
let links: Link[] = [];
/** The client's connections, through links. */
let masters: Redis[] = [];
/** The test's own, beside them. */
let beside: Redis[] = [];

/** Which masters have the key, by place. */
async function holders(): Promise<number[]> {
  const values = await Promise.all(beside.map((redis) => redis.get(key)));
  return values.flatMap((value, i) => (value === null ? [] : [i]));
}

/** Resolves when no master has the key. @throws AssertionError when one keeps it */
async function untilFree(): Promise<void> {
  for (let left = 100; left > 0 && (await holders()).length > 0; left -= 1) await pause(5);
  assert.deepEqual(await holders(), []);
}

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

const cases: readonly Case[] = [
  {
    name: 'needs a majority, and leaves nothing where it has none',
    bug: [['Math.floor(nodes.length / 2) + 1', '2']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const redis of beside.slice(0, 3)) await redis.set(key, 'another', 'PX', 10_000);
      await refused(acquireRedlock(masters, key, once), RedlockRefused);
      assert.deepEqual(await holders(), [0, 1, 2]);
    },
  },
  {
    name: 'takes back what a minority has granted',
    bug: [['const undone = releaseOnAll(nodes, lock, heard, nodeLimit);', 'const undone = 0;']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const redis of beside.slice(0, 3)) await redis.set(key, 'another', 'PX', 10_000);
      await refused(acquireRedlock(masters, key, once), RedlockRefused);
      assert.deepEqual(await holders(), [0, 1, 2]);
    },
  },
  {
    name: 'goes on without a minority that is frozen',
    bug: [['granted >= quorum(nodes) || (', '(']],
    async run({ acquireRedlock }) {
      for (const link of links.slice(0, 2)) link.hold('replies');
      const asking = acquireRedlock(masters, key, patient);
      const limit = pause(patient.nodeLimit / 2, undefined, { ref: false });
      assert.notEqual(await Promise.race([asking, limit]), undefined, 'it waits for masters that it does not need');
      await (await asking).release();
    },
  },
  {
    name: 'is refused cleanly when a majority is frozen',
    bug: [['setTimeout(() => setImmediate(count), limit);', 'setTimeout(() => {}, limit);']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const link of links.slice(0, 3)) link.hold('replies');
      const asking = acquireRedlock(masters, key, once);
      const late = pause(2000).then(() => assert.fail('it waits for masters that do not answer'));
      await Promise.race([refused(asking, RedlockRefused), late]);
      // The frozen ones have heard the release as well, though nobody heard their answer.
      assert.deepEqual(await holders(), []);
    },
  },
  {
    name: 'takes back what a silent master may have granted',
    bug: [['const told = nodes.map(', 'const told = nodes.slice(3).map(']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const link of links.slice(0, 3)) link.hold('replies');
      await refused(acquireRedlock(masters, key, once), RedlockRefused);
      assert.deepEqual(await holders(), []);
    },
  },
  {
    name: 'is refused when slow masters have eaten up the lease',
    bug: [['&& performance.now() < lock.validUntil', '']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const link of links.slice(0, 3)) link.delay(200);
      await refused(acquireRedlock(masters, key, { ttl: 300, tries: 1, nodeLimit: 2000 }), RedlockRefused);
    },
  },
  {
    name: 'counts its validity from before it asked, less the drift of clocks',
    bug: [['sent + ttl - drift(ttl) };', 'performance.now() + ttl };']],
    async run({ acquireRedlock }) {
      for (const link of links) link.delay(20);
      const before = performance.now();
      const lock = await acquireRedlock(masters, key, { ...once, nodeLimit: 500 });
      const { validUntil } = lock;
      await lock.release();
      assert.ok(validUntil <= before + ttl, `${validUntil - before} ms of a lease of ${ttl} ms`);
    },
  },
  {
    name: 'goes on when two masters are dead',
    bug: [['failed++;', 'return count();']],
    async run({ acquireRedlock }) {
      for (const redis of masters.slice(0, 2)) redis.disconnect();
      const lock = await acquireRedlock(masters, key, once).catch((error: Error) => assert.fail(error.message));
      assert.equal(lock.votes.granted, 3);
      await lock.release();
      assert.deepEqual(await holders(), []);
    },
  },
  {
    name: 'is not extended by what is another’s by now',
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('pexpire', KEYS[1], ARGV[2])\nend\nreturn 0",
        "return redis.call('pexpire', KEYS[1], ARGV[2])",
      ],
    ],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, once);
      for (const redis of beside.slice(0, 3)) await redis.set(key, 'another', 'PX', 10_000);
      const extended = await lock.extend(ttl);
      await lock.release();
      assert.equal(extended, false);
      assert.deepEqual(await holders(), [0, 1, 2]);
    },
  },
  {
    name: 'is extended by a majority, and longer for it',
    bug: [['if (nth === this.#asked) this.#validUntil = validUntil;', '']],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, once);
      const before = lock.validUntil;
      const extended = await lock.extend(5 * ttl);
      const { validUntil } = lock;
      await lock.release();
      assert.equal(extended, true);
      assert.ok(validUntil > before + 3 * ttl);
    },
  },
  {
    name: 'does not wait for a frozen master to hear the release',
    bug: [
      ['if (released >= quorum(nodes)) resolve();', ''],
      ['told.filter((_, i) => heard.has(nodes[i] as RedlockNode))', 'told'],
    ],
    async run({ acquireRedlock }) {
      for (const link of links.slice(0, 2)) link.hold('replies');
      const lock = await acquireRedlock(masters, key, patient);
      const limit = pause(patient.nodeLimit / 2, 'it waits for masters that it does not need', { ref: false });
      assert.equal(await Promise.race([lock.release(), limit]), true);
      // They have heard it, all the same.
      await untilFree();
    },
  },
  {
    name: 'leaves nothing on the others when a majority is frozen, within two times the limit of a node',
    bug: [['heard.has(nodes[i] as RedlockNode)', '!heard.has(nodes[i] as RedlockNode)']],
    async run({ acquireRedlock, RedlockRefused }) {
      for (const link of links.slice(0, 3)) link.cut();
      const nodeLimit = 1200;
      const began = performance.now();
      await refused(acquireRedlock(masters, key, { ttl: 10_000, nodeLimit }), RedlockRefused);
      const took = performance.now() - began;
      assert.ok(took < 1.5 * nodeLimit, `it took ${took} ms`);
      assert.deepEqual(await holders(), []);
    },
  },
  {
    name: 'waits for a rival while a minority is dead',
    bug: [['(granted + open < quorum(nodes) && told)', 'granted + open < quorum(nodes)']],
    async run({ acquireRedlock }) {
      for (const redis of masters.slice(0, 2)) redis.disconnect();
      for (const redis of beside.slice(2)) await redis.set(key, 'another', 'PX', 300);
      const lock = await acquireRedlock(masters, key, { ttl, retry: 20, nodeLimit: 400 }).catch((error: Error) =>
        assert.fail(error.message),
      );
      await lock.release();
    },
  },
  {
    name: 'tells of a lock that was lost before its release',
    bug: [['>= quorum(this.#nodes);\n  }', '>= 0;\n  }']],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, once);
      for (const redis of beside) await redis.set(key, 'another', 'PX', 10_000);
      assert.equal(await lock.release(), false);
      assert.deepEqual(await holders(), [0, 1, 2, 3, 4]);
    },
  },
  {
    name: 'leaves a SET that lands after the release to its lease',
    bug: [["node.set(key, token, 'PX', ttl, 'NX')", "node.set(key, token, 'PX', 1e9, 'NX')"]],
    async run({ acquireRedlock }) {
      const way = Promise.withResolvers<void>();
      const [first, ...others] = masters as [Redis, ...Redis[]];
      const late: RedlockNode = {
        set: (...args) => way.promise.then(() => first.set(...args)),
        eval: (...args) => first.eval(...args),
      };
      const lock = await acquireRedlock([late, ...others], key, once);
      await lock.release();
      way.resolve();
      while ((await holders()).length === 0) await pause(5);
      assert.deepEqual(await holders(), [0]);
      // One vote of five stops nobody, and it goes.
      const next = await acquireRedlock(masters, key, once);
      await next.release();
      const left = await beside[0]?.pttl(key);
      assert.ok(left !== undefined && left <= ttl, `it stays for ${left} ms`);
    },
  },
  {
    name: 'is extended a bounded number of times',
    bug: [['this.#extensions -= 1;', '']],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, { ...once, extensions: 2 });
      const extended = [await lock.extend(ttl), await lock.extend(ttl), await lock.extend(ttl)];
      await lock.release();
      assert.deepEqual(extended, [true, true, false]);
    },
  },
  {
    name: 'is not valid for longer than the masters have it, when a short extension was not heard of',
    bug: [['this.#validUntil = Math.min(this.#validUntil, validUntil);', '']],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, { ttl: 10_000, tries: 1, nodeLimit: 200 });
      for (const link of links) link.hold('replies');
      await lock.extend(400);
      const left = Math.max(...(await Promise.all(beside.map((redis) => redis.pttl(key)))));
      assert.ok(lock.validUntil <= performance.now() + left, `the longest is ${left} ms`);
    },
  },
  {
    name: 'is given up with the caller, and is free then, while the masters are silent',
    bug: [["signal?.addEventListener('abort', count);", '']],
    async run({ acquireRedlock }) {
      for (const link of links) link.hold('replies');
      const patience = new AbortController();
      const { signal } = patience;
      const asking = acquireRedlock(masters, key, { ...patient, signal }).catch((error: Error) => error.message);
      while ((await holders()).length < 5) await pause(2);
      patience.abort(new Error('enough'));
      assert.equal(await Promise.race([asking, pause(patient.nodeLimit / 2, 'late', { ref: false })]), 'enough');
      await untilFree();
    },
  },
  {
    name: 'is not extended once its validity is over, whatever the masters still have',
    bug: [
      ['sent >= this.#validUntil || ', ''],
      [' || performance.now() >= this.#validUntil', ''],
    ],
    async run({ acquireRedlock }) {
      const lock = await acquireRedlock(masters, key, { ttl: 300, tries: 1, nodeLimit: 250 });
      for (const redis of beside) await redis.pexpire(key, 10_000);
      while (performance.now() < lock.validUntil) await pause(10);
      const extended = await lock.extend(ttl);
      await lock.release();
      assert.equal(extended, false);
    },
  },
];

describe('RedLock', function () {
  this.timeout(20_000);

  before(async () => {
    nodes = await Promise.all(
      Array.from({ length: 5 }, () => place.runtime.start(uniqueId('redis'), 'redis', startOptions())),
    );
  });
  after(() => place.close());
  beforeEach(async () => {
    links = await Promise.all(nodes.map((node, i) => Link.open(`A>redis-${i + 1}`, () => node.endpoint)));
    masters = await Promise.all(nodes.map(({ endpoint }, i) => patternRedis(endpoint, links[i]?.port)));
    beside = await Promise.all(nodes.map(({ endpoint }) => patternRedis(endpoint)));
  });
  afterEach(async () => {
    for (const redis of [...masters, ...beside]) redis.disconnect();
    await Promise.all(links.map((link) => link.close()));
    await Promise.all(nodes.map(({ endpoint }) => adminOf('redis').reset(endpoint)));
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/redlock.ts')));
    itOnMutant(`${name}: its twin does not`, async () => {
      const twin = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(twin), assert.AssertionError);
    });
  }
});

/** Fails the test when it is granted. */
async function refused(asking: Promise<unknown>, refusal: new (...args: never[]) => Error): Promise<void> {
  const error = await asking.then(
    () => assert.fail('it was granted'),
    (error: unknown) => error,
  );
  if (!(error instanceof refusal)) throw error;
}
