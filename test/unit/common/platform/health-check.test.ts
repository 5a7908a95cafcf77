import assert from 'node:assert/strict';
import { HealthCheck, sampleInterval } from '../../../../src/common/platform/processes/health-check.ts';

const small = 100 * 2 ** 20;

describe('the main thread health check', () => {
  let reports: string[];
  let watch: HealthCheck;
  beforeEach(() => {
    reports = [];
    watch = new HealthCheck((line) => reports.push(line));
  });
  const sample = (times: number, ticks: (i: number) => number, { frozen = false, memory = small } = {}): void => {
    for (let i = 0; i < times; i++) watch.sample(ticks(i), frozen, memory);
  };

  it('reports a pause after 250 ms without an event loop tick, and a resume on the next tick', () => {
    sample(4, (i) => i);
    sample(250 / sampleInterval - 1, () => 3);
    assert.deepEqual(reports, []);
    sample(9, () => 3);
    assert.deepEqual(reports, ['paused']);
    sample(2, (i) => 4 + i);
    assert.deepEqual(reports, ['paused', 'resumed']);
  });

  it('does not report an injected freeze as a pause', () => {
    sample(100, () => 1, { frozen: true });
    assert.deepEqual(reports, []);
  });

  it('applies a lower memory limit during a long pause', () => {
    const full = 400 * 2 ** 20;
    sample(100, (i) => i, { memory: full });
    assert.deepEqual(reports, []);
    sample(2500 / sampleInterval + 1, () => 100, { memory: full });
    assert.deepEqual(reports, ['paused', 'memory']);
    sample(1, () => 101, { memory: 700 * 2 ** 20 });
    assert.deepEqual(reports, ['paused', 'memory', 'resumed', 'memory']);
  });
});
