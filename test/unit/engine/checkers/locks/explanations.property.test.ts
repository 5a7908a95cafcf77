import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { CheckResult } from '../../../../../src/engine/checkers/core/check-result.ts';
import { checkExclusion } from '../../../../../src/engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { findUnknownGrants } from '../../../../../src/engine/checkers/locks/waiting/waiting-for-own-lock.ts';
import type { Change, Simulation } from '../support/simulated-redis.ts';
import { key, simulation } from '../support/simulated-redis.ts';

const runs = { numRuns: 1_000, seed: 42 };

/** Returns the change that caused the first holder to lose the lock, according to the simulation's ground truth. */
function trueLoss(truth: readonly Change[], { operations }: CheckResult): Change | undefined {
  const grants = operations.map((op) =>
    truth.findLastIndex((change) => change.what === 'set' && change.operation === op),
  );
  assert.ok(!grants.includes(-1));
  return truth[Math.min(...grants) + 1];
}

describe("the lock checkers, compared with a simulation's ground truth", () => {
  for (const withServer of [true, false]) {
    it(`explain violations without ever blaming the wrong command, ${withServer ? 'with delayed server states' : 'without server states'}`, () => {
      let violations = 0;
      let blamed = 0;
      fc.assert(
        fc.property(simulation, ({ events, truth }) => {
          const known = withServer ? events : events.filter(({ type }) => type !== 'state');
          const result = checkExclusion(known, key);
          if (result.outcome !== 'violated') return;
          violations++;
          if (result.guilty === undefined) return;
          blamed++;
          const loss = trueLoss(truth, result);
          assert.equal(result.guilty, loss?.what === 'expired' ? loss.operation : loss?.command);
          assert.ok(result.cause);
        }),
        runs,
      );
      assert.ok(violations > runs.numRuns / 5, `${violations} violations`);
      assert.ok(blamed > violations * (withServer ? 0.8 : 0.1), `${blamed} of ${violations} explained`);
    });
  }

  it('find exactly the clients that wait for their own lock', () => {
    let [waiting, finding] = [0, 0];
    fc.assert(
      fc.property(simulation, (run) => {
        const lost = findUnknownGrants(run.events, key).filter((grant) => grant.completion?.type === 'ok');
        for (const grant of lost) {
          const waited = trueGrants(run, grant.op) > 1;
          assert.equal(grant.lost !== undefined, waited, `operation ${grant.op}`);
          if (waited) waiting++;
          else finding++;
        }
      }),
      runs,
    );
    assert.ok(waiting > 20 && finding > 20, `${waiting} waited, ${finding} recognized their own lock`);
  });
});

/** Counts how many times the server granted the lock during one `acquire` call. */
function trueGrants({ truth }: Simulation, acquire: number): number {
  return truth.filter(({ what, operation }) => what === 'set' && operation === acquire).length;
}
