/**
 * Tests fenced writes. Each test case must pass against the real implementation and fail against a mutant (a copy with
 * a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import pg from 'pg';
import { order as orderId, orderSchema } from '../../../src/course/workloads/locks/protected-store.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';

type Pattern = typeof import('../../../src/patterns/fenced-write.ts');

const file = join(import.meta.dirname, '../../../src/patterns/fenced-write.ts');
const place = processesRuntime();

let node: ServerNode;
let one: pg.Client;
let other: pg.Client;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

async function status(): Promise<string> {
  return (await one.query<{ status: string }>('SELECT status FROM orders')).rows[0]?.status ?? '';
}

const cases: readonly Case[] = [
  {
    name: 'rejects a write from an earlier lock holder',
    bug: [[' AND fence <= $3', '']],
    async run({ writeFenced }) {
      assert.equal(await writeFenced(one, orderId, 'by B', 34), true);
      assert.equal(await writeFenced(other, orderId, 'by A', 33), false);
      assert.equal(await status(), 'by B');
    },
  },
  {
    name: 'accepts repeated writes from the same holder',
    bug: [['fence <= $3', 'fence < $3']],
    async run({ writeFenced }) {
      assert.equal(await writeFenced(one, orderId, 'packed', 34), true);
      assert.equal(await writeFenced(one, orderId, 'shipped', 34), true);
      assert.equal(await status(), 'shipped');
    },
  },
  {
    name: 'stores the fencing token in the row',
    bug: [[', fence = $3', '']],
    async run({ writeFenced }) {
      await writeFenced(one, orderId, 'by B', 34);
      assert.equal(await writeFenced(other, orderId, 'by A', 33), false);
    },
  },
  {
    name: "compares against the row's latest token after waiting for a concurrent write",
    bug: [['WHERE id = $1 AND fence <= $3', 'WHERE id = $1 AND (SELECT fence FROM orders WHERE id = $1) <= $3']],
    async run({ writeFenced }) {
      await one.query('BEGIN');
      await writeFenced(one, orderId, 'by B', 34);
      // This write waits for the row lock. By the time it proceeds, the row has changed.
      const late = writeFenced(other, orderId, 'by A', 33);
      await waiting();
      await one.query('COMMIT');
      assert.equal(await late, false);
      assert.equal(await status(), 'by B');
    },
  },
];

/** Resolves once a session is waiting for a Postgres lock. */
async function waiting(): Promise<void> {
  const hasNoWaiters = async () => (await one.query('SELECT FROM pg_locks WHERE NOT granted')).rowCount === 0;
  while (await hasNoWaiters());
}

describe('fenced write', function () {
  this.timeout(20_000);

  before(async () => {
    node = await place.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
  });
  after(() => place.close());
  beforeEach(async () => {
    await adminOf('postgres').fill?.(node.endpoint, orderSchema);
    [one, other] = [new pg.Client({ ...node.endpoint }), new pg.Client({ ...node.endpoint })];
    for (const client of [one, other]) {
      client.on('error', () => {});
      await client.connect();
    }
  });
  afterEach(async () => {
    await Promise.all([one.end(), other.end()]);
    await adminOf('postgres').reset(node.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/fenced-write.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});
