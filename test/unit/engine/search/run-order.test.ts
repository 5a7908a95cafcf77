import assert from 'node:assert/strict';
import { byPriority, spreadAmong } from '../../../../src/engine/search/run-order.ts';

const injection = (caseId, command, more = {}) => ({
  caseId,
  point: { during: 'order', side: 'after', command, ...more },
});

describe('the order of runs', () => {
  it('starts every fault case before it finishes the first, and omits nothing', () => {
    const commands = ['SET', 'DEL', 'INCR', 'EVAL'];
    const all = ['kill', 'stop', 'cut:refuse'].flatMap((id) => commands.map((command) => injection(id, command)));
    const ordered = byPriority(all);
    assert.deepEqual(ordered.slice(0, 3), [all[0], all[4], all[8]]);
    assert.equal(ordered.length, all.length);
    assert.deepEqual(new Set(ordered), new Set(all));
  });

  it('tests each kind of write before reads and repeated commands', () => {
    const read = injection('kill', 'SELECT', { effect: 'reads' });
    const [first, repeated] = ['orders', 'accounts'].map((service) => injection('kill', 'PREPARE', { service }));
    const commit = injection('kill', 'COMMIT');
    assert.deepEqual(byPriority([read, first, repeated, commit]), [first, commit, read, repeated]);
  });

  it('starts with one pause between each read and its dependent write', () => {
    const all = ['kill', 'freeze:long'].flatMap((id) => [
      injection(id, 'SET'),
      ...['A', 'B'].map((process) => injection(id, 'GET', { process, effect: 'reads', checkThenAct: true })),
    ]);
    assert.deepEqual(
      byPriority(all).map((one) => all.indexOf(one)),
      [4, 0, 3, 1, 2, 5],
    );
  });

  it('runs more faults after a long workload than after a lockstep script', () => {
    const [short, long] = [{ script: { lockstep: true } }, { script: {} }];
    assert.deepEqual(spreadAmong([short, long, short], [1, 2, 3, 4, 5, 6, 7, 8, 9]), [
      short,
      1,
      2,
      long,
      3,
      4,
      5,
      6,
      short,
      7,
      8,
      9,
    ]);
  });
});
