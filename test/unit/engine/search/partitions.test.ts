import assert from 'node:assert/strict';
import type { PlannedFault } from '../../../../src/engine/search/fault-schedule.ts';
import type { InjectionPoint } from '../../../../src/engine/search/injection-points.ts';
import { partitionsOf, systematicCount } from '../../../../src/engine/search/partitions.ts';

const plan = { links: ['A>x', 'A>y', 'B>x', 'B>unused'], until: { most: 100 } };
const writes = plan.links.slice(0, 3).map((link): InjectionPoint => {
  const [process = '', service = ''] = link.split('>');
  return { process, service, during: 'order', side: 'after', operation: 'redis.set', command: 'SET' };
});
const linksOf = ({ target, also = [] }: PlannedFault): string => [target, ...also].sort().join(' ');

describe('partitions of links', () => {
  it('cut each subset of the used links once, starting with those that isolate a node', () => {
    assert.deepEqual(partitionsOf(plan, writes).map(linksOf), ['A>x A>y', 'A>x B>x', 'A>y B>x', 'A>x A>y B>x']);
  });

  it('begin before a write on one of their links', () => {
    for (const {
      target,
      from: { at },
    } of partitionsOf(plan, writes))
      assert.deepEqual([at?.side, `${at?.process}>${at?.service}`], ['before', target]);
    assert.deepEqual(
      partitionsOf(
        plan,
        writes.map((one) => ({ ...one, effect: 'reads' })),
      ),
      [],
    );
  });

  it('never begin at a command that runs only while a script is not cached', () => {
    const loads = writes.map((one) => ({ ...one, scriptUnknown: true as const }));
    assert.deepEqual(partitionsOf(plan, loads), []);
  });

  it('always isolate one process and then all processes at a declared moment', () => {
    const from = { when: 'succeeds', process: 'A', operation: 'acquire', nth: 1 } as const;
    const timed = { ...plan, moments: [{ from, until: plan.until }] };
    assert.deepEqual(partitionsOf(timed, []).map(linksOf), ['A>x A>y', 'A>x A>y B>unused B>x']);
    assert.equal(systematicCount(timed), systematicCount(plan) + 2);
  });
});
