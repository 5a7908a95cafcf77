/** The fault names and object structures in this file are part of a released format and must not change. */
import assert from 'node:assert/strict';
import { faultCaseIds, faultCases } from '../../../../src/common/faults/faults.ts';
import { toPublishedFault } from '../../../../src/common/faults/published-faults.ts';
import { injectionsAt } from '../../../../src/engine/search/fault-case-plan.ts';
import type { InjectionPoint } from '../../../../src/engine/search/injection-points.ts';
import type { Trigger } from '../../../../src/engine/search/triggers.ts';

const point: InjectionPoint = {
  process: 'A',
  during: 'acquire',
  side: 'after',
  operation: 'redis.set',
  service: 'redis',
  command: 'SET',
};
const from = { when: 'crash-point', process: 'A', nth: 1 } as const;

describe('published fault names', () => {
  it('keep the name, kind and target of the 13 released fault cases', () => {
    const each = faultCaseIds.map((id) => ({ id, until: { most: 100 } }));
    const rows = injectionsAt([point], { visited: [], each }).map(({ caseId, fault }) => {
      const { kind, target } = toPublishedFault(fault);
      return [faultCases[caseId].name, kind, target];
    });
    assert.equal(new Set(rows.map(([name]) => name)).size, rows.length);
    const released = [
      ['dies', 'kill', 'A'],
      ['stands-still', 'freeze', 'A'],
      ['pauses', 'freeze', 'A'],
      ['answer-lost', 'lose', 'A>redis'],
      ['answers-lost', 'lose', 'A>redis'],
      ['requests-lost', 'drop', 'A>redis'],
      ['outage', 'drop', 'A>redis'],
      ['silence', 'cut', 'A>redis'],
      ['edge-silence', 'cut', 'A>redis'],
      ['long-silence', 'cut', 'A>redis'],
      ['clock-ahead', 'clock-ahead', 'A'],
      ['clock-behind', 'clock-behind', 'A'],
      ['cut-off', 'cut', 'redis'],
    ];
    assert.deepEqual(
      released.map(([wanted]) => rows.find(([name]) => name === wanted)),
      released,
    );
  });

  it('keep the name of every trigger', () => {
    const names: Record<Trigger['when'], string> = {
      start: 'start',
      begins: 'begins',
      succeeds: 'succeeds',
      'other-succeeds': 'others',
      sends: 'sends',
      'crash-point': 'stands',
      granted: 'granted',
      lost: 'lost',
    };
    for (const [when, name] of Object.entries(names)) {
      assert.deepEqual(toPublishedFault({ kind: 'kill', target: 'A', from: { when } }).from, { when: name });
    }
  });

  it('report a severed hold as a loss, without internal fields', () => {
    const moment = { when: 'other-succeeds', process: 'A', operation: 'acquire', nth: 1 };
    const hold = { kind: 'hold', target: 'A>redis', from, until: { moment, most: 600 } } as const;
    assert.equal(toPublishedFault(hold).kind, 'hold');
    assert.deepEqual(toPublishedFault({ ...hold, until: { ...hold.until, sever: true } }), {
      kind: 'lose',
      target: 'A>redis',
      from: { when: 'stands', process: 'A', nth: 1 },
      until: { moment: { ...moment, when: 'others' }, most: 600 },
    });
  });
});
