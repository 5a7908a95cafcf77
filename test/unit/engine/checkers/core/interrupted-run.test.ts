/** A killed run leaves an incomplete history. These tests simulate that by truncating recorded runs. */
import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../../src/engine/checkers/core/check-result.ts';
import { checkInterruptedRun } from '../../../../../src/engine/checkers/core/interrupted-run.ts';
import { labs } from '../../../../../src/labs/index.ts';
import { recorded, recordedNames } from '../../../../support/histories/read-recording.ts';

/**
 * Truncates a recording at evenly spaced points. Yields the checker's result for each truncated history, along with its
 * result for the complete history.
 */
function* prefixResults(
  name: string,
  parts: number,
): Generator<{ readonly soFar: CheckResult; readonly whole: CheckResult }> {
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

describe('checkInterruptedRun', function () {
  this.timeout(60_000);

  it('neither passes a killed run nor fails it for unfinished work', () => {
    for (const name of recordedNames()) {
      for (const { soFar, whole } of prefixResults(name, 12)) {
        assert.notEqual(soFar.outcome, 'holds', name);
        if (soFar.outcome === 'violated') assert.equal(whole.outcome, 'violated', `${name}: ${soFar.sentence.en}`);
      }
    }
  });

  it('reports a violation that occurred before the run was killed', () => {
    const names = Array.from(prefixResults('redis-lock/naive/wrong-release', 12), ({ soFar }) => soFar.name);
    assert.deepEqual([names[0], names.at(-1)], ['broken-off', 'held-by-two']);
  });
});
