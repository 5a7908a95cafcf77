/** A run that was killed: its history lacks the end, as those of recorded runs do that are cut here. */
import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../src/checkers/core/check-result.ts';
import { checkInterruptedRun } from '../../../../src/checkers/core/interrupted-run.ts';
import { labs } from '../../../../src/labs/index.ts';
import { recorded, recordedNames } from '../../../support/read-recording.ts';

/** What is said of a run that was killed after each of so many parts of it, and of all of it. */
function* saidOf(name: string, parts: number): Generator<{ readonly soFar: CheckResult; readonly whole: CheckResult }> {
  const { header, events } = recorded(name);
  const scene = labs.find(({ id }) => id === header.lab)?.scenes.find(({ id }) => id === header.scene);
  assert.ok(scene, name);
  const happened = events.filter(({ type }) => type !== 'verdict');
  const whole = scene.check(happened);
  for (let part = 1; part < parts; part++) {
    const before = happened.slice(0, Math.ceil((happened.length * part) / parts));
    yield { soFar: checkInterruptedRun(scene.check(before)), whole };
  }
}

describe('a run that was killed', function () {
  this.timeout(60_000);

  it('is not blamed for what it had yet to do', () => {
    for (const name of recordedNames()) {
      for (const { soFar, whole } of saidOf(name, 12)) {
        assert.notEqual(soFar.outcome, 'holds', name);
        if (soFar.outcome === 'violated') assert.equal(whole.outcome, 'violated', `${name}: ${soFar.sentence.en}`);
      }
    }
  });

  it('is blamed for what had happened', () => {
    const said = Array.from(saidOf('redis-lock/naive/wrong-release', 12), ({ soFar }) => soFar.name);
    assert.deepEqual([said[0], said.at(-1)], ['broken-off', 'held-by-two']);
  });
});
