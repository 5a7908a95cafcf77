import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { lanes, outputQueue } from '../../../scripts/tests/parallel.ts';

describe('parallel stages', () => {
  it('print their output in order, without buffering the first stage', () => {
    let printed = '';
    const takeTurn = outputQueue((text) => {
      printed += text;
    });
    const [a, b, c] = [takeTurn(), takeTurn(), takeTurn()];
    b.write('b1 ');
    a.write('a1 ');
    c.write('c1 ');
    c.end();
    a.write('a2 ');
    assert.equal(printed, 'a1 a2 ');
    a.end();
    assert.equal(printed, 'a1 a2 b1 ');
    b.write('b2 ');
    assert.equal(printed, 'a1 a2 b1 b2 ');
    b.end();
    assert.equal(printed, 'a1 a2 b1 b2 c1 ');
  });

  it('run up to the lane limit, lowest rank first, even after a failure', async () => {
    const laneOf = lanes(2);
    const started: string[] = [];
    const endings = new Map<string, () => void>();
    const work = (rank: number, name: string, fails = false): Promise<void> =>
      laneOf(rank)(async () => {
        started.push(name);
        await new Promise<void>((end) => endings.set(name, end));
        if (fails) throw new Error('no');
      });
    const failing = assert.rejects(work(2, 'a', true));
    const others = [work(2, 'b'), work(2, 'c'), work(1, 'd')];
    await nextTurn();
    assert.deepEqual(started, ['a', 'b']);
    endings.get('a')?.();
    await failing;
    await nextTurn();
    assert.deepEqual(started, ['a', 'b', 'd']);
    endings.get('b')?.();
    await nextTurn();
    assert.deepEqual(started, ['a', 'b', 'd', 'c']);
    for (const end of endings.values()) end();
    await Promise.all(others);
  });

  it('take a spare lane whenever the machine is idle, up to the number of spare lanes', async () => {
    const idleChecks: ((isIdle: boolean) => void)[] = [];
    const laneOf = lanes(1, { count: 2, isIdle: () => new Promise((resolve) => idleChecks.push(resolve)) });
    const ends: (() => void)[] = [];
    const all = [1, 2, 3, 4].map((rank) => laneOf(rank)(() => new Promise<void>((end) => ends.push(end))));
    const started: number[] = [];
    for (const isIdle of [false, true, true, true]) {
      idleChecks.shift()?.(isIdle);
      await nextTurn();
      started.push(ends.length);
    }
    assert.deepEqual(started, [1, 2, 3, 3]);
    ends[0]?.();
    await nextTurn();
    assert.equal(ends.length, 3, 'a spare lane is not reused without another idle check');
    idleChecks.shift()?.(true);
    await nextTurn();
    for (const end of ends) end();
    await Promise.all(all);
  });

  it('wait for all the lanes they need, and are not overtaken by stages that need fewer', async () => {
    const laneOf = lanes(2);
    const started: string[] = [];
    const ends = new Map<string, () => void>();
    const work = (rank: number, name: string, width?: number): Promise<void> =>
      laneOf(rank)(() => {
        started.push(name);
        return new Promise<void>((end) => ends.set(name, end));
      }, width);
    const all = [work(3, 'a'), work(1, 'wide', 2), work(2, 'b')];
    await nextTurn();
    assert.deepEqual(started, ['a']);
    ends.get('a')?.();
    await nextTurn();
    assert.deepEqual(started, ['a', 'wide']);
    ends.get('wide')?.();
    await nextTurn();
    assert.deepEqual(started, ['a', 'wide', 'b']);
    ends.get('b')?.();
    await Promise.all(all);
  });
});
