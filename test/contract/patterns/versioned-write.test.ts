/**
 * Tests versioned writes. Each test case must pass against the real implementation and fail against a mutant (a copy
 * with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { Write } from '../../../src/patterns/versioned-write.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { TestDatabase } from '../../support/patterns/databases.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { deliveries, serialRun } from './shuffled-changes.ts';

type Pattern = typeof import('../../../src/patterns/versioned-write.ts');

const file = join(import.meta.dirname, '../../../src/patterns/versioned-write.ts');
const place = processesRuntime();

let node: ServerNode;
let database: TestDatabase;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

async function values(): Promise<Record<string, unknown>> {
  const { rows } = await database.query<{ key: string; value: unknown }>(
    'SELECT key, value FROM entry WHERE value IS NOT NULL',
  );
  return Object.fromEntries(rows.map(({ key, value }) => [key, value]));
}

/** Writes `[version, value]` pairs to one key in order, and returns whether each write was accepted. */
async function write({ writeNewer }: Pattern, ...writes: readonly (readonly [number, unknown])[]): Promise<boolean[]> {
  const accepted: boolean[] = [];
  for (const [version, value] of writes) accepted.push(await writeNewer(database, { key: 'a', version, value }));
  return accepted;
}

const cases: readonly Case[] = [
  {
    name: 'rejects a write that is older than the stored version',
    bug: [['WHERE e.version < EXCLUDED.version', '']],
    async run(pattern) {
      assert.deepEqual(await write(pattern, [2, 'new'], [1, 'old']), [true, false]);
      assert.deepEqual(await values(), { a: 'new' });
    },
  },
  {
    name: 'returns false for a duplicate write',
    bug: [['e.version < EXCLUDED.version', 'e.version <= EXCLUDED.version']],
    async run(pattern) {
      assert.deepEqual(await write(pattern, [1, 'one'], [1, 'one']), [true, false]);
    },
  },
  {
    name: 'does not let a late insert resurrect a deleted key',
    bug: [
      [
        'return rowCount === 1;\n}\n\n/**\n * Applies',
        "await session.query('DELETE FROM entry WHERE value IS NULL');\n  return rowCount === 1;\n}\n\n/**\n * Applies",
      ],
    ],
    async run(pattern) {
      // The first delete request arrives before the key exists. The request must still create a tombstone.
      assert.deepEqual(await write(pattern, [2, null], [1, 'late'], [4, 'again'], [5, null], [4, 'again']), [
        true,
        false,
        true,
        true,
        false,
      ]);
      assert.deepEqual(await values(), {});
      assert.equal(await pattern.readEntry(database, 'a'), undefined);
    },
  },
  {
    name: 'keeps the newest of 20 concurrent writes',
    bug: [
      [
        'const { rowCount } = await session.query(newer, [key, version, json(value)]);',
        `const { rows } = await session.query<{ version: string }>('SELECT version FROM entry WHERE key = $1', [key]);
  if (Number(rows[0]?.version ?? 0) >= version) return false;
  await new Promise((resolve) => setTimeout(resolve, (20 - version) * 5));
  const { rowCount } = await session.query(newer.replace('WHERE e.version < EXCLUDED.version', ''), [key, version, json(value)]);`,
      ],
    ],
    async run({ writeNewer }) {
      const versions = Array.from({ length: 20 }, (_, i) => i + 1);
      await Promise.all(versions.map((version) => writeNewer(database, { key: 'a', version, value: version })));
      assert.deepEqual(await values(), { a: 20 });
    },
  },
  {
    name: 'matches a serial run after 1,000 writes to 20 keys are shuffled, duplicated and delayed',
    bug: [['WHERE e.version < EXCLUDED.version', '']],
    async run({ writeNewer }) {
      const { sent, delivered } = deliveries(1);
      await inFlight(delivered, (write) => writeNewer(database, write));
      assert.deepEqual(await values(), serialRun(sent));
    },
  },
  {
    name: 'applies relative changes once and in sequence',
    bug: [["if (version > known + 1) return 'early';", '']],
    async run({ writeNext }) {
      const append = (version: number): Promise<string> =>
        writeNext(database, { key: 'a', version }, (before) => [...((before as number[] | null) ?? []), version]);
      assert.equal(await append(2), 'early');
      assert.equal(await append(1), 'written');
      assert.equal(await append(3), 'early');
      assert.equal(await append(1), 'known');
      assert.equal(await append(2), 'written');
      assert.equal(await append(3), 'written');
      assert.deepEqual(await values(), { a: [1, 2, 3] });
    },
  },
  {
    name: 'applies a change once for ten concurrent requests',
    bug: [
      [
        'SELECT version, value FROM entry WHERE key = $1 FOR UPDATE',
        'SELECT version, value, pg_sleep(0.3) FROM entry WHERE key = $1',
      ],
    ],
    async run({ writeNext, writeNewer }) {
      await writeNewer(database, { key: 'a', version: 1, value: 1 });
      const fates = await Promise.all(
        Array.from({ length: 10 }, () => writeNext(database, { key: 'a', version: 2 }, (before) => Number(before) + 1)),
      );
      assert.equal(fates.filter((fate) => fate === 'written').length, 1);
      assert.deepEqual(await values(), { a: 2 });
    },
  },
  {
    name: 'applies shuffled, duplicated and delayed changes in sequence when early changes are retried',
    bug: [["if (version > known + 1) return 'early';", '']],
    async run({ writeNext }) {
      const { sent, delivered } = deliveries(2, 10);
      const early = new Map<string, Write>();
      const act = async (write: Write): Promise<void> => {
        const fate = await writeNext(database, write, (before) => follow(before, write.value));
        const [own, next] = [write.version, write.version + 1].map((version) => `${write.key}/${version}`) as [
          string,
          string,
        ];
        if (fate === 'early') return void early.set(own, write);
        early.delete(own);
        const waiting = early.get(next);
        if (waiting) await act(waiting);
      };
      await inFlight(delivered, act);
      // Each write checks the `early` map for its successor, but the successor may be added just after that check.
      // Retry any writes that are still in the map.
      for (let before = early.size + 1; early.size > 0 && early.size < before; ) {
        before = early.size;
        await inFlight([...early.values()], act);
      }
      assert.deepEqual(await values(), serialRun(sent, follow));
    },
  },
  {
    name: "continues a deleted key's sequence after old tombstones are purged",
    bug: [["CASE WHEN $3::jsonb IS NULL THEN 'infinity' ELSE now() END", 'now()']],
    async run({ writeNext, purgeTombstones }) {
      for (const [i, value] of ['made', null].entries()) {
        await writeNext(database, { key: 'a', version: i + 1 }, () => value);
      }
      await purgeTombstones(database, -60_000);
      assert.equal(await writeNext(database, { key: 'a', version: 3 }, () => 'made again'), 'written');
      assert.deepEqual(await values(), { a: 'made again' });
    },
  },
  {
    name: 'purges only tombstones that are old enough',
    bug: [['value IS NULL AND version > 0 AND', 'version > 0 AND']],
    async run(pattern) {
      const { writeNewer, purgeTombstones } = pattern;
      await write(pattern, [1, 'one'], [2, null]);
      await writeNewer(database, { key: 'b', version: 1, value: 'stays' });
      assert.equal(await purgeTombstones(database, 60_000), 0);
      await database.query("UPDATE entry SET written_at = now() - interval '61 s'");
      assert.equal(await purgeTombstones(database, 60_000), 1);
      assert.deepEqual(await values(), { b: 'stays' });
    },
  },
  {
    name: "measures a tombstone's age from the time of the delete",
    bug: [[', written_at = now()\nWHERE', '\nWHERE']],
    async run(pattern) {
      await write(pattern, [1, 'one']);
      await database.query("UPDATE entry SET written_at = now() - interval '61 s'");
      await write(pattern, [2, null]);
      assert.equal(await pattern.purgeTombstones(database, 60_000), 0);
    },
  },
];

/** Computes a new value that includes the previous value, so the result depends on the order of the writes. */
function follow(before: unknown, value: unknown): unknown {
  return value === null ? null : { value, after: (before as { value: unknown } | null)?.value ?? null };
}

/** Calls `act` for every item, with up to eight calls running concurrently. */
async function inFlight<T>(all: readonly T[], act: (one: T) => Promise<unknown>): Promise<void> {
  const left = [...all];
  await Promise.all(
    Array.from({ length: 8 }, async () => {
      for (let next = left.shift(); next !== undefined; next = left.shift()) await act(next);
    }),
  );
}

describe('versioned write', function () {
  this.timeout(120_000);

  before(async () => {
    node = await place.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
    database = new TestDatabase(node.endpoint);
  });
  after(async () => {
    await database.close();
    await place.close();
  });

  const fill = async ({ entryTable }: Pattern): Promise<void> => {
    await database.query('DROP TABLE IF EXISTS entry');
    await adminOf('postgres').fill?.(node.endpoint, entryTable);
  };

  for (const { name, bug, run } of cases) {
    it(name, async () => {
      const pattern = await import('../../../src/patterns/versioned-write.ts');
      await fill(pattern);
      await run(pattern);
    });
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await fill(mutant);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});
