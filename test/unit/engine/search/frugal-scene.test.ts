import assert from 'node:assert/strict';
import type { Schedule } from '../../../../src/engine/search/schedule.ts';
import { frugalScene } from '../../../../src/engine/search/scheduled-scene.ts';
import { labs } from '../../../../src/labs/index.ts';

function sharingOf(id: string, schedule: Partial<Schedule> = {}): readonly string[] {
  const workload = labs.find((lab) => lab.id === id)?.search;
  assert.ok(workload);
  return frugalScene(workload, { seed: 1, faults: [], ...schedule }).sharing?.flat() ?? [];
}

describe('a process in a search', () => {
  it('is shared by the lab’s own parts, and never by the code that is searched', () => {
    assert.deepEqual(sharingOf('saga'), ['order-service', 'stock-service', 'account-service']);
    assert.deepEqual(sharingOf('redis-lock'), []);
  });

  it('is not shared by whom a schedule or the workload strikes', () => {
    const from = { when: 'start', process: 'coordinator', nth: 1 } as const;
    const faults = [{ kind: 'kill', target: 'stock-service', from }] as const;
    assert.deepEqual(sharingOf('saga', { faults }), ['order-service', 'account-service']);
    assert.deepEqual(sharingOf('eureka'), []);
  });
});
