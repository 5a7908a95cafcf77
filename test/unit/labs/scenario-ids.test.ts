import assert from 'node:assert/strict';
import { labs } from '../../../src/labs/index.ts';

describe('scripted scenarios', () => {
  it('have kebab-case IDs that are unique within each lab', () => {
    const ids = labs.flatMap((lab) => (lab.search?.scenarios ?? []).map(({ id }) => `${lab.id}/${id}`));
    assert.ok(ids.includes('cap-consul/two-leaders'));
    assert.deepEqual(ids, [...new Set(ids)]);
    for (const id of ids) assert.match(id, /^[^/]+\/[a-z]+(-[a-z\d]+)*$/);
  });
});
