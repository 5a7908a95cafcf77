/** API composition never reports a failed request as "not found". */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Id, type Identified, lookUp } from '../../../../src/patterns/api-composition.ts';
import { atEveryAbortPoint } from './support/abort-points.ts';
import { thrownValues } from './support/thrown-values.ts';

const options = { limit: 60_000, batchSize: 1 };
const findAll = async (ids: readonly Id[]): Promise<Identified[]> => ids.map((id) => ({ id }));

describe('API composition under failure conditions', () => {
  it('reports any thrown value and keeps the other responses', async () => {
    for (const { name, value, fail } of thrownValues) {
      const { map, failures } = await lookUp([1, 2], (ids) => (ids[0] === 1 ? fail() : findAll(ids)), options);
      assert.deepEqual([map(1, Boolean), map(2, Boolean), failures], [null, true, [value]], name);
    }
  });

  it('reports requests that are aborted at any point as unanswered', async () => {
    await atEveryAbortPoint(async ({ around, signal }) => {
      const ask = (ids: readonly Id[]) => around('request', () => sleep(1, ids, { signal }).then(findAll));
      const { map, failures } = await lookUp([1, 2], ask, options);
      const missing = [1, 2].map((id) => map(id, Boolean)).filter((found) => found !== true);
      assert.deepEqual(
        missing,
        failures.map(() => null),
      );
    });
  });

  it('treats a malformed response as a failure', async () => {
    for (const response of ['Bad Gateway', '', null, { error: 'down' }, [{ productId: 1 }], [null]]) {
      const { map, failures } = await lookUp([1], async () => response as never, options);
      assert.equal(map(1, Boolean), null);
      assert.match(String(failures[0]), /array of objects with an id/);
    }
  });

  it('matches a numeric ID with the string that pg returns for a bigint', async () => {
    const { map } = await lookUp([1], () => findAll(['1']), options);
    assert.equal(map(1, Boolean), true);
  });

  it('waits when the time limit is infinite', async () => {
    const { map } = await lookUp([1], (ids) => sleep(10, ids).then(findAll), { limit: Number.POSITIVE_INFINITY });
    assert.equal(map(1, Boolean), true);
  });

  it('rejects a batch size below 1', async () => {
    for (const batchSize of [Number.NaN, 0, -1])
      await assert.rejects(lookUp([1], findAll, { ...options, batchSize }), RangeError);
  });
});
