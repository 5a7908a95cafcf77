/** A payment may fail only if the checkout service could not know of a live instance. */
import assert from 'node:assert/strict';
import { checkRetriedPayments } from '../../../src/labs/eureka/checker.ts';
import { ServicesScript } from '../engine/checkers/support/service-history-builder.ts';

/** Returns the verdict on a payment that fails after payments-1 has taken an earlier one. */
function verdictAfter(prepare: (script: ServicesScript) => void): string {
  const script = new ServicesScript();
  const paid = script.operation([1, 9], 'checkout', 'pay', { id: 'order-1' });
  const from = { process: 'checkout', service: 'eureka-2', operation: 'eureka.get' };
  script.command([2, 3], paid, from, ['payments'], { reply: ['payments-1'] });
  script.command([4, 5], paid, { ...from, service: 'payments-1', operation: 'call charge' }, []);
  prepare(script);
  script.operation([50, 60], 'checkout', 'pay', { id: 'order-2' }, { type: 'info' });
  return checkRetriedPayments(script.events).name;
}

describe('a failed payment in the Eureka search', () => {
  it('is wrong only if a reachable server lists a live instance', () => {
    const cases = [
      [],
      [['kill', 'payments-1']],
      [['cut', 'checkout>eureka-1']],
      [['cut', 'checkout>eureka-2']],
    ] as const;
    const names = cases.map((faults) =>
      verdictAfter((script) => {
        script.state(10, 'eureka-1', 'payments', 'payments-1');
        for (const [kind, target] of faults) script.fault(20, kind, target);
      }),
    );
    assert.deepEqual(names, ['needless-refusal', 'all-served', 'all-served', 'needless-refusal']);
  });

  it('is wrong without any server only if the last instance is live', () => {
    const names = ['payments-2', 'payments-1'].map((dead) =>
      verdictAfter((script) => {
        script.fault(20, 'kill', dead);
        for (const server of ['eureka-1', 'eureka-2']) script.fault(20, 'cut', `checkout>${server}`);
      }),
    );
    assert.deepEqual(names, ['needless-refusal', 'all-served']);
  });
});
