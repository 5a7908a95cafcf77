import assert from 'node:assert/strict';
import { HealthCheck, sampleInterval } from '../../../src/platform/processes/health-check.ts';

const small = 100 * 2 ** 20;

describe('a main thread that is watched', () => {
  let notify: string[];
  let watch: HealthCheck;
  beforeEach(() => {
    notify = [];
    watch = new HealthCheck((line) => notify.push(line));
  });
  const look = (times: number, turns: (i: number) => number, { frozen = false, memory = small } = {}): void => {
    for (let i = 0; i < times; i++) watch.sample(turns(i), frozen, memory);
  };

  it('is paused when it makes no turn for a quarter of a second, and runs again with the next', () => {
    look(4, (i) => i);
    look(250 / sampleInterval - 1, () => 3);
    assert.deepEqual(notify, []);
    look(9, () => 3);
    assert.deepEqual(notify, ['paused']);
    look(2, (i) => 4 + i);
    assert.deepEqual(notify, ['paused', 'resumed']);
  });

  it('is not paused while it is frozen', () => {
    look(100, () => 1, { frozen: true });
    assert.deepEqual(notify, []);
  });

  it('has too much memory sooner when it stands still for long', () => {
    const full = 400 * 2 ** 20;
    look(100, (i) => i, { memory: full });
    assert.deepEqual(notify, []);
    look(2500 / sampleInterval + 1, () => 100, { memory: full });
    assert.deepEqual(notify, ['paused', 'memory']);
    look(1, () => 101, { memory: 700 * 2 ** 20 });
    assert.deepEqual(notify, ['paused', 'memory', 'resumed', 'memory']);
  });
});
