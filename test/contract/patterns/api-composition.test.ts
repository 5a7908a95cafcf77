/** The cases that a composition of several owners' answers has to handle, each on the pattern and on twins that do not. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';

type Pattern = typeof import('../../../src/patterns/api-composition.ts');

const file = join(import.meta.dirname, '../../../src/patterns/api-composition.ts');

interface Stock {
  readonly id: number;
  readonly quantity: number;
}

/** What an owner knows, and the requests that it was sent. */
class Owner {
  readonly requests: (readonly unknown[])[] = [];
  readonly #answer: (ids: readonly unknown[], nth: number) => Promise<Stock[]>;

  constructor(answer: (ids: readonly unknown[], nth: number) => Promise<Stock[]>) {
    this.#answer = answer;
  }

  readonly ask = (ids: readonly unknown[]): Promise<Stock[]> => {
    this.requests.push(ids);
    return this.#answer(ids, this.requests.length);
  };
}

/** It knows of all but the fourth, and answers the last first. */
const knows = (ids: readonly unknown[]): Stock[] =>
  ids
    .map(Number)
    .filter((id) => id !== 4)
    .map((id) => ({ id, quantity: id * 10 }))
    .reverse();

const answering = (): Owner => new Owner(async (ids) => knows(ids));
const quantity = (stock: Stock | undefined): number => stock?.quantity ?? 0;
const limit = 50;

interface Case {
  readonly name: string;
  check(pattern: Pattern): Promise<void>;
  readonly twins: Readonly<Record<string, Bug>>;
}

const cases: readonly Case[] = [
  {
    name: 'asks once for all, and for each of them once',
    async check({ lookUp }) {
      const owner = answering();
      await lookUp([1, 2, 1, 3, 2], owner.ask, { limit });
      assert.deepEqual(owner.requests, [[1, 2, 3]]);
    },
    twins: {
      'that asks for each by itself': ['most = Number.POSITIVE_INFINITY', 'most = 1'],
      'that asks for some twice': ['[...new Set(ids)]', '[...ids]'],
    },
  },
  {
    name: 'asks nobody about nothing',
    async check({ lookUp }) {
      const owner = answering();
      const { failures } = await lookUp([], owner.ask, { limit });
      assert.deepEqual([owner.requests, failures], [[], []]);
    },
    twins: {
      'that always asks': [
        'for (let from = 0; from < ids.length; from += most) parts.push(ids.slice(from, from + most));',
        'let from = 0; do { parts.push(ids.slice(from, from + most)); from += most; } while (from < ids.length);',
      ],
    },
  },
  {
    name: 'goes by the ids of the answers, not by their places',
    async check({ lookUp }) {
      const answers = await lookUp<Stock>([1, 2, 3], answering().ask, { limit });
      assert.deepEqual(
        [1, 2, 3].map((id) => answers.tell(id, quantity)),
        [10, 20, 30],
      );
    },
    twins: {
      'that zips them': [
        'for (const answer of answers) found.set(String(answer.id), answer);',
        'answers.forEach((answer, i) => found.set(String(some[i] ?? 0), answer));',
      ],
    },
  },
  {
    name: 'keeps apart what an owner does not know and what it has not said',
    async check({ lookUp }) {
      const known = await lookUp<Stock>([1, 4], answering().ask, { limit });
      assert.equal(known.tell(4, quantity), 0);
      assert.deepEqual(known.failures, []);
      const failure = new Error('it is down');
      const unknown = await lookUp<Stock>([1, 4], new Owner(() => Promise.reject(failure)).ask, { limit });
      assert.equal(unknown.tell(4, quantity), null);
      assert.deepEqual(unknown.failures, [failure]);
    },
    twins: {
      'for which silence is nothing': [
        'silent.has(String(id)) ? null : told(found.get(String(id)))',
        'told(found.get(String(id)))',
      ],
      'for which nothing is silence': [
        'silent.has(String(id)) ? null : told(found.get(String(id)))',
        'found.has(String(id)) ? told(found.get(String(id))) : null',
      ],
      'that keeps the reason to itself': ['failures.push(error);', ''],
    },
  },
  {
    name: 'does not fail with an owner that fails',
    async check({ lookUp }) {
      const throws = new Owner(() => {
        throw new Error('not even a promise');
      });
      const answers = await lookUp<Stock>([1], throws.ask, { limit });
      assert.equal(answers.tell(1, quantity), null);
    },
    twins: { 'that does': ['failures.push(error);', 'throw error;'] },
  },
  {
    name: 'does not wait longer than it may',
    async check({ lookUp }) {
      const never = new Owner(() => new Promise(() => {}));
      const answers = lookUp<Stock>([1], never.ask, { limit });
      const { promise: patience, resolve } = Promise.withResolvers<undefined>();
      const timer = setTimeout(() => resolve(undefined), 40 * limit);
      const ended = await Promise.race([answers, patience]).finally(() => clearTimeout(timer));
      assert.equal(ended?.tell(1, quantity), null);
    },
    twins: { 'that does': ['within(limit, ask(some))', 'ask(some)'] },
  },
  {
    name: 'asks for many in parts, side by side, and loses only the part that fails',
    async check({ lookUp }) {
      const all = Promise.withResolvers<void>();
      const owner = new Owner(async (ids, nth) => {
        if (nth === 3) all.resolve();
        await all.promise;
        if (nth === 2) throw new Error('it is down');
        return knows(ids);
      });
      const answers = await lookUp<Stock>([1, 2, 3, 5, 6], owner.ask, { limit: 40 * limit, most: 2 });
      assert.deepEqual(owner.requests, [[1, 2], [3, 5], [6]]);
      assert.deepEqual(
        [1, 2, 3, 5, 6].map((id) => answers.tell(id, quantity)),
        [10, 20, null, null, 60],
      );
      assert.equal(answers.failures.length, 1);
    },
    twins: {
      'that loses all': [
        'for (const id of some) silent.add(String(id));',
        'for (const id of ids) silent.add(String(id));',
      ],
      'that does not wait for them': ['await Promise.all(requests);', ''],
    },
  },
];

describe('a composition of what several owners know', function () {
  this.timeout(20_000);
  for (const { name, check, twins } of cases) {
    it(name, async () => check((await import('../../../src/patterns/api-composition.ts')) as Pattern));
    for (const [twin, bug] of Object.entries(twins)) {
      itOnMutant(`${name}: a twin ${twin} is caught`, async () => {
        const pattern = await mutantOf<Pattern>(file, [bug]);
        await assert.rejects(check(pattern));
      });
    }
  }
});
