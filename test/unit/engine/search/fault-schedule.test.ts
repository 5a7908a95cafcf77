import assert from 'node:assert/strict';
import fc from 'fast-check';
import { lockSearch } from '../../../../src/course/workloads/locks/lock-search.ts';
import { namesOf } from '../../../../src/engine/processes/process-spec.ts';
import { describeFault } from '../../../../src/engine/search/descriptions.ts';
import {
  maxFaults,
  type PlannedFault,
  randomSchedule,
  scheduleKey,
} from '../../../../src/engine/search/fault-schedule.ts';
import { seededSchedules } from '../../../../src/engine/search/seeded-search.ts';

const runs = { numRuns: 2_000, seed: 42 };
const { faults, ...workload } = lockSearch({ key: 'k', services: ['store'], survivesRestart: true });
const processes = namesOf(workload.processes);
const seeds = fc.integer({ min: 0, max: 2 ** 32 - 1 });

/** Returns whether a fault has a valid target. The rules match those in `engine/faults/active-faults.ts`. */
function isTarget({ kind, target }: PlannedFault): boolean {
  const [process = '', service] = target.split('>');
  const isLink = processes.includes(process) && service === 'store';
  if (kind === 'freeze' || kind === 'kill') return processes.includes(target);
  return kind === 'restart' ? target === 'store' : isLink;
}

function take(seed: number, count: number): string[] {
  const schedules = seededSchedules(seed, faults);
  return Array.from({ length: count }, () => JSON.stringify(schedules.next().value));
}

describe('random fault schedules', () => {
  it('have a bounded number of faults, each with a valid and distinct target', () => {
    const seen = { kinds: new Set<string>(), sizes: new Set<number>() };
    fc.assert(
      fc.property(seeds, (seed) => {
        const schedule = randomSchedule(seed, faults);
        assert.equal(schedule.seed, seed);
        assert.ok(schedule.faults.length >= 1 && schedule.faults.length <= maxFaults);
        for (const fault of schedule.faults) {
          assert.ok(isTarget(fault), JSON.stringify(fault));
          seen.kinds.add(fault.kind);
        }
        const targets = schedule.faults.map(({ target }) => target);
        assert.equal(new Set(targets).size, targets.length);
        seen.sizes.add(schedule.faults.length);
      }),
      runs,
    );
    assert.deepEqual([...seen.kinds].sort(), [...new Set(faults.map(({ kind }) => kind))].sort());
    assert.deepEqual([...seen.sizes].sort(), [1, 2, 3, 4]);
  });

  it('have faults that start at an event and are instantaneous, permanent or ended by an event with a timeout', () => {
    fc.assert(
      fc.property(seeds, (seed) => {
        for (const { kind, from, until } of randomSchedule(seed, faults).faults) {
          assert.ok(processes.includes(from.process) && Number.isInteger(from.nth) && from.nth >= 1);
          assert.equal(from.operation !== undefined, ['begins', 'succeeds', 'other-succeeds'].includes(from.when));
          const endsByItself = kind === 'kill' || kind === 'sever' || kind === 'restart';
          assert.equal(until === undefined, endsByItself);
          if (until) assert.ok(until.most > 0 && until.most <= 2000 && processes.includes(until.moment?.process ?? ''));
        }
      }),
      runs,
    );
  });

  it('are identical for the same seed and differ between seeds', () => {
    fc.assert(
      fc.property(seeds, (seed) => {
        assert.deepEqual(take(seed, 30), take(seed, 30));
        assert.notDeepEqual(take(seed, 30), take((seed + 1) % 2 ** 32, 30));
      }),
      { numRuns: 50, seed: 42 },
    );
  });

  it('try each fault kind on its own before combining them', () => {
    fc.assert(
      fc.property(seeds, (seed) => {
        const first = take(seed, faults.length + 1).map((schedule) => JSON.parse(schedule).faults as PlannedFault[]);
        assert.deepEqual(
          first.map(({ length }) => length),
          [0, ...faults.map(() => 1)],
        );
        assert.deepEqual(
          first.flatMap((all) => all.map(({ kind }) => kind)).sort(),
          faults.map(({ kind }) => kind).sort(),
        );
      }),
      { numRuns: 200, seed: 42 },
    );
  });

  it('start with a fault-free schedule, and do not repeat while new schedules remain', () => {
    const schedules = seededSchedules(7, faults);
    const names = Array.from({ length: 500 }, () => scheduleKey(schedules.next().value));
    assert.equal(names[0], scheduleKey({ faults: [] }));
    assert.equal(new Set(names).size, names.length);
  });

  it('repeat once every schedule has been generated', () => {
    const [range] = faults.filter(({ kind }) => kind === 'restart');
    assert.ok(range);
    const from = [{ when: 'sends', upTo: 1 }] as const;
    const schedules = seededSchedules(7, [{ ...range, from, targets: [{ target: 'store', processes: ['A'] }] }]);
    const names = Array.from({ length: 5 }, () => scheduleKey(schedules.next().value));
    assert.equal(new Set(names).size, 2);
  });

  it('have a distinct description for each fault, in English and Chinese', () => {
    const descriptions = new Map<string, string>();
    fc.assert(
      fc.property(seeds, (seed) => {
        for (const fault of randomSchedule(seed, faults).faults) {
          const { en, 'zh-cn': zh } = describeFault(fault);
          assert.match(en, /^[A-Z].+\.$/);
          assert.match(zh, /^[^ ].+。$/);
          assert.doesNotMatch(en + zh, /undefined| {2}| [，。（]/);
          const known = descriptions.get(en);
          assert.ok(known === undefined || known === JSON.stringify(fault), `${en}: ${known}`);
          descriptions.set(en, JSON.stringify(fault));
        }
      }),
      runs,
    );
    assert.ok(descriptions.size > 300, `${descriptions.size}`);
  });
});
