import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { HistoryEvent } from '../../../../src/common/protocol/history.ts';
import { batchSizeOf } from '../../../../src/engine/search/workload/batch-size.ts';

const sent = (operation: string, ...value: unknown[]): HistoryEvent => ({
  type: 'invoke',
  index: 0,
  time: 0,
  op: 0,
  process: 'A',
  operation,
  value,
});
const query = (sql: string, ...parameters: unknown[]): HistoryEvent => sent('postgres.query', sql, parameters);

const forms: readonly ((size: number) => HistoryEvent)[] = [
  (size) => query(`SELECT * FROM log LIMIT ${size} OFFSET 5000`),
  (size) => query(`select * from log fetch\nfirst ${size} rows only`),
  (size) => query('SELECT * FROM log WHERE id > $1 LIMIT $2', 5000, size),
  (size) => sent('redis.xread', 'count', size, 'BLOCK', 5000, 'STREAMS', 'orders', 0),
];

describe('batchSizeOf', () => {
  it('returns the largest size in any supported form', () => {
    const commands = fc.array(fc.record({ form: fc.constantFrom(...forms), size: fc.nat(1000) }));
    fc.assert(
      fc.property(commands, (all) => {
        const events = all.map(({ form, size }) => form(size));
        assert.equal(batchSizeOf(events, ['A']), Math.max(0, ...all.map(({ size }) => size)));
      }),
      { seed: 1 },
    );
  });

  it('returns a non-negative integer for any argument', () => {
    fc.assert(
      fc.property(fc.string(), fc.oneof(fc.string(), fc.double(), fc.jsonValue()), (sql, value) => {
        const size = batchSizeOf([query(`LIMIT ${sql} LIMIT $1`, value), sent('redis.scan', 'COUNT', value)], ['A']);
        assert.ok(Number.isSafeInteger(size) && size >= 0);
      }),
      { seed: 1 },
    );
  });

  it('ignores other processes, similar names and missing parameters', () => {
    assert.equal(batchSizeOf([query('SELECT 1 LIMIT 5')], ['B']), 0);
    for (const sql of ['SELECT credit_limit 5', 'SELECT 1 LIMIT ALL', 'SELECT 1 LIMIT $3'])
      assert.equal(batchSizeOf([query(sql)], ['A']), 0, sql);
  });
});
