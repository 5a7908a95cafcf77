import assert from 'node:assert/strict';
import { runModelOf } from '../../../src/common/run-model/run-model.ts';
import { refreshInterval } from '../../../src/labs/eureka/cached.ts';
import { recorded } from '../../support/histories/read-recording.ts';

function restartOf(scene: string) {
  const run = runModelOf(recorded(`eureka/cached/${scene}`).events);
  const [kill] = run.faultsOf('kill');
  assert.ok(kill && run.exits.some(({ of }) => of === kill.target));
  const calls = run.named('call charge');
  const whileDown = calls.filter(({ from }) => from > kill.from && from < kill.to);
  assert.ok(whileDown.length >= 4);
  const last = calls.at(-1);
  assert.deepEqual([last?.service, last?.outcome], [kill.target, 'ok']);
  return { run, kill, calls, whileDown };
}

describe('the restart of a Eureka instance', () => {
  it('fails every second payment if it is not announced', () => {
    const { whileDown } = restartOf('restart');
    const results = whileDown.map(({ outcome }) => outcome === 'ok');
    assert.deepEqual(results.slice(0, 4), [false, true, false, true]);
  });

  it('fails no payment two refresh intervals after OUT_OF_SERVICE', () => {
    const { run, kill, calls } = restartOf('out-of-service');
    const [withdrawal] = run.named('eureka.status');
    assert.ok(withdrawal && kill.from - withdrawal.from >= 2 * refreshInterval * 1e6);
    assert.deepEqual(new Set(calls.map(({ outcome }) => outcome)), new Set(['ok']));
  });

  it("attributes both changes of the list to the operator's commands", () => {
    const { run } = restartOf('out-of-service');
    const changes = run.statesOf('payments').filter(({ service }) => service === 'eureka-1');
    const causes = changes.slice(-2).map((state) => run.reliableCauseOf(state));
    assert.deepEqual(causes, run.named('eureka.status'));
  });
});
