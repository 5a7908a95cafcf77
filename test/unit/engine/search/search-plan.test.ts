import assert from 'node:assert/strict';
import { searchPlanOf } from '../../../../src/course/lab-plan.ts';
import type { Schedule } from '../../../../src/engine/search/fault-schedule.ts';
import { scheduledPlan } from '../../../../src/engine/search/search-plan.ts';
import { labs } from '../../../../src/labs/index.ts';

function sharingOf(id: string, schedule: Partial<Schedule> = {}): readonly string[] {
  const lab = labs.find((known) => known.id === id);
  assert.ok(lab?.search);
  const plan = searchPlanOf(lab, lab.search, { id: 'mine', file: '/mine.ts' });
  return scheduledPlan(plan, { seed: 1, faults: [], ...schedule }).sharing?.flat() ?? [];
}

describe('process sharing in a search', () => {
  it("applies to the lab's own parts, but never to the code under test", () => {
    assert.deepEqual(sharingOf('saga'), ['order-service', 'stock-service', 'account-service']);
    assert.deepEqual(sharingOf('redis-lock'), []);
  });

  it('excludes the targets of faults from the schedule or the workload', () => {
    const from = { when: 'start', process: 'coordinator', nth: 1 } as const;
    const faults = [{ kind: 'kill', target: 'stock-service', from }] as const;
    assert.deepEqual(sharingOf('saga', { faults }), ['order-service', 'account-service']);
    assert.deepEqual(sharingOf('eureka'), []);
  });
});
