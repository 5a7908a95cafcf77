/**
 * The fault search for the checkout client. The workload makes payments while one service instance is being replaced by
 * another.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { faultCasesFor, maxAttempts, ProcessTracker, processFaults } from '../../workloads/services/service-search.ts';
import { checkPayments } from './checker.ts';
import { EurekaHarness, instances, servers } from './harness.ts';

/** The number of injection points that the client reaches while making two payments. */
const boundaries = 10;
/** Response delay of a slow instance in milliseconds, well below the call timeout. */
const slow = 800;

const scenarios: readonly Scenario[] = [
  {
    id: 'slow-instances',
    description: text('Both instances are slow.', '两个实例都变慢了。'),
    async run(stage) {
      const harness = new EurekaHarness(stage);
      await harness.start(...instances);
      for (const instance of instances) await stage.fault('freeze', instance);
      await Promise.all([
        harness.pay(1),
        ...instances.map((instance) => delay(slow).then(() => stage.heal('freeze', instance))),
      ]);
      await harness.pay(2);
    },
  },
  {
    id: 'rolling-restart',
    description: text('The instances restart one after the other.', '两个实例轮流重启。'),
    async run(stage) {
      const harness = new EurekaHarness(stage);
      await harness.start(...instances);
      for (const [i, instance] of [...instances, ...instances].entries()) {
        await stage.fault('kill', instance);
        await harness.pay(i + 1);
        await stage.heal('kill', instance);
        await harness.start(instance);
      }
    },
  },
  {
    id: 'dead-instance-listed',
    description: text(
      'A crashed instance is still listed. Other payments arrive between the retries of one payment.',
      '一个实例已经宕机，却还在列表里。一笔付款每试一次，就有另一笔付款插进来。',
    ),
    async run(stage) {
      const harness = new EurekaHarness(stage);
      await harness.start(...instances);
      await stage.fault('kill', 'payments-1');
      let others = 10;
      for (const number of [1, 2]) {
        const where = { side: 'after', operation: 'call charge', words: `"order-${number}"` } as const;
        let tried = await stage.crashPoint('checkout', where);
        const paying = harness.pay(number).then(() => false);
        for (let i = 0; i < maxAttempts && (await Promise.race([tried.hit, paying])); i += 1) {
          await harness.pay(++others);
          const next = await stage.crashPoint('checkout', where);
          tried.release();
          tried = next;
        }
        tried.release();
        await paying;
        // Advance a round-robin client so that the next payment starts with the other instance.
        await harness.pay(++others);
      }
    },
  },
];

export function checkoutSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  const answers = [...servers, ...instances].map((to) => `checkout>${to}`);
  return {
    ...{ processes, watch, scenarios },
    faults: processFaults('checkout', { boundaries, links: servers }),
    faultTargets: instances,
    faultCases: faultCasesFor({ processes: ['checkout'], answers }),
    check: checkUnderFaults,
    async run(stage) {
      const harness = new EurekaHarness(stage);
      const tracker = new ProcessTracker(stage);
      const pay = async (number: number): Promise<void> => {
        for (let i = 0; i < maxAttempts; i += 1) {
          await tracker.waitUntilUp('checkout');
          if (await harness.pay(number)) return;
        }
      };
      await harness.start('payments-1');
      await pay(1);
      await harness.start('payments-2');
      await stage.fault('kill', 'payments-1');
      await pay(2);
    },
  };
}

/**
 * Checks the payments. If a fault was injected into the checkout client, only the last attempt for each payment is
 * checked.
 */
function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  if (!events.some((event) => event.type === 'fault' && event.target.startsWith('checkout')))
    return checkPayments(events);
  const asked = [...operationsOf(events).values()].filter(({ invoke }) => invoke.operation === 'pay');
  const byPayment = Map.groupBy(asked, ({ invoke }) => JSON.stringify(invoke.value));
  const earlier = new Set<unknown>(
    [...byPayment.values()].flatMap((all) => all.slice(0, -1).map((one) => one.completion)),
  );
  return checkPayments(events.filter((event) => !earlier.has(event)));
}
