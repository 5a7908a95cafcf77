/**
 * Tests API composition. Each test case must pass against the real implementation and fail against one or more mutants
 * (copies with deliberate bugs).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';

type Pattern = typeof import('../../../src/patterns/api-composition.ts');

const file = join(import.meta.dirname, '../../../src/patterns/api-composition.ts');

interface Stock {
  readonly id: number;
  readonly quantity: number;
}

/** A fake service that owns the stock data and records the requests it receives. */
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

/** Returns the stock for every ID except 4, in reverse order. */
const findStock = (ids: readonly unknown[]): Stock[] =>
  ids
    .map(Number)
    .filter((id) => id !== 4)
    .map((id) => ({ id, quantity: id * 10 }))
    .reverse();

const healthyOwner = (): Owner => new Owner(async (ids) => findStock(ids));
const quantity = (stock: Stock | undefined): number => stock?.quantity ?? 0;
const limit = 50;

interface Case {
  readonly name: string;
  check(pattern: Pattern): Promise<void>;
  readonly mutants: Readonly<Record<string, Bug>>;
}

const cases: readonly Case[] = [
  {
    name: 'sends a single batch request without duplicate IDs',
    async check({ lookUp }) {
      const owner = healthyOwner();
      await lookUp([1, 2, 1, 3, 2], owner.ask, { limit });
      assert.deepEqual(owner.requests, [[1, 2, 3]]);
    },
    mutants: {
      'that sends one request per ID': ['?? Number.POSITIVE_INFINITY', '?? 1'],
      'that sends duplicate IDs': ['[...new Set(ids)]', '[...ids]'],
    },
  },
  {
    name: 'sends no request for an empty list of IDs',
    async check({ lookUp }) {
      const owner = healthyOwner();
      const { failures } = await lookUp([], owner.ask, { limit });
      assert.deepEqual([owner.requests, failures], [[], []]);
    },
    mutants: {
      'that always sends a request': [
        'for (let from = 0; from < ids.length; from += batchSize) parts.push(ids.slice(from, from + batchSize));',
        'let from = 0; do { parts.push(ids.slice(from, from + batchSize)); from += batchSize; } while (from < ids.length);',
      ],
    },
  },
  {
    name: 'matches results by ID instead of by position',
    async check({ lookUp }) {
      const answers = await lookUp<Stock>([1, 2, 3], healthyOwner().ask, { limit });
      assert.deepEqual(
        [1, 2, 3].map((id) => answers.map(id, quantity)),
        [10, 20, 30],
      );
    },
    mutants: {
      'that matches by position': [
        'for (const answer of answers) found.set(String(answer.id), answer);',
        'answers.forEach((answer, i) => found.set(String(some[i] ?? 0), answer));',
      ],
    },
  },
  {
    name: 'distinguishes "not found" from "no response"',
    async check({ lookUp }) {
      const known = await lookUp<Stock>([1, 4], healthyOwner().ask, { limit });
      assert.equal(known.map(4, quantity), 0);
      assert.deepEqual(known.failures, []);
      const failure = new Error('service unavailable');
      const unknown = await lookUp<Stock>([1, 4], new Owner(() => Promise.reject(failure)).ask, { limit });
      assert.equal(unknown.map(4, quantity), null);
      assert.deepEqual(unknown.failures, [failure]);
    },
    mutants: {
      'that treats "no response" as "not found"': [
        'failedIds.has(String(id)) ? null : mapper(found.get(String(id)))',
        'mapper(found.get(String(id)))',
      ],
      'that treats "not found" as "no response"': [
        'failedIds.has(String(id)) ? null : mapper(found.get(String(id)))',
        'found.has(String(id)) ? mapper(found.get(String(id))) : null',
      ],
      'that swallows the error': ['failures.push(error);', ''],
    },
  },
  {
    name: 'does not throw when a service fails',
    async check({ lookUp }) {
      const throws = new Owner(() => {
        throw new Error('synchronous failure');
      });
      const answers = await lookUp<Stock>([1], throws.ask, { limit });
      assert.equal(answers.map(1, quantity), null);
    },
    mutants: { 'that rethrows': ['failures.push(error);', 'throw error;'] },
  },
  {
    name: 'stops waiting at the time limit',
    async check({ lookUp }) {
      const never = new Owner(() => new Promise(() => {}));
      const answers = lookUp<Stock>([1], never.ask, { limit });
      const { promise: timeout, resolve } = Promise.withResolvers<undefined>();
      const timer = setTimeout(() => resolve(undefined), 40 * limit);
      const ended = await Promise.race([answers, timeout]).finally(() => clearTimeout(timer));
      assert.equal(ended?.map(1, quantity), null);
    },
    mutants: { 'that has no time limit': ['within(limit, fetchBatch(some))', 'fetchBatch(some)'] },
  },
  {
    name: 'sends batches in parallel and loses only the batch that fails',
    async check({ lookUp }) {
      const all = Promise.withResolvers<void>();
      const owner = new Owner(async (ids, nth) => {
        if (nth === 3) all.resolve();
        await all.promise;
        if (nth === 2) throw new Error('service unavailable');
        return findStock(ids);
      });
      const answers = await lookUp<Stock>([1, 2, 3, 5, 6], owner.ask, { limit: 40 * limit, batchSize: 2 });
      assert.deepEqual(owner.requests, [[1, 2], [3, 5], [6]]);
      assert.deepEqual(
        [1, 2, 3, 5, 6].map((id) => answers.map(id, quantity)),
        [10, 20, null, null, 60],
      );
      assert.equal(answers.failures.length, 1);
    },
    mutants: {
      'that loses every batch': [
        'for (const id of some) failedIds.add(String(id));',
        'for (const id of ids) failedIds.add(String(id));',
      ],
      'that does not wait for the batches': ['await Promise.all(requests);', ''],
    },
  },
];

describe('API composition', function () {
  this.timeout(20_000);
  for (const { name, check, mutants } of cases) {
    it(name, async () => check((await import('../../../src/patterns/api-composition.ts')) as Pattern));
    for (const [mutant, bug] of Object.entries(mutants)) {
      itOnMutant(`${name} (detects a mutant ${mutant})`, async () => {
        const pattern = await mutantOf<Pattern>(file, [bug]);
        await assert.rejects(check(pattern));
      });
    }
  }
});
