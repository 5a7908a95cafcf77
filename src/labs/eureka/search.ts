/** The fault search for the checkout client. It makes payments while instances start and crash. */
import { setTimeout as delay } from 'node:timers/promises';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { probeDelays } from '../../engine/checkers/core/contract.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkRetriedPayments, unpaidIn } from './checker.ts';
import { EurekaHarness, instances, servers } from './harness.ts';
import { boundaryInputs, inputs, paymentModel, type Request, type State, situations } from './model.ts';
import { type Attempt, allInstances, slow } from './payment-attempts.ts';

const workload: Workload<Request, State, Attempt> = {
  model: paymentModel,
  inputs,
  boundaryInputs,
  situations,
  steps: [['ordinary'], 'settle', ['replaced']],
  horizon: twelveHours,
  capacity: 12,
  eventual: false,
  contract: {},
  async start({ stage, tracker }) {
    tracker.ignore(allInstances);
    const harness = new EurekaHarness(stage);
    const inTurn = serialQueue();
    const live = allInstances.slice(0, 1);
    const isEmpty = (server: string): boolean => !stage.latestValue(server, 'payments');
    const prepare = async ({ unlists, isPartitioned, started = 0, kept = Infinity }: Request): Promise<void> => {
      if (unlists) {
        for (const instance of live) await stage.client(instance).ask('leave', {}).done;
        await harness.waitUntil(() => servers.every(isEmpty), 'the lists are empty');
      }
      if (isPartitioned) await stage.fault('cut', 'eureka-2');
      const added = allInstances.slice(0, started).filter((one) => !live.includes(one));
      for (const instance of added) await stage.heal('kill', instance).then(() => harness.startService(instance));
      for (const server of isPartitioned ? ['eureka-1'] : servers) await harness.waitUntilListed(server, added);
      live.push(...added);
      for (const instance of live.splice(0, live.length - kept)) await stage.fault('kill', instance);
    };
    await harness.start(...live);
    return {
      async send(request) {
        const links = (request.unreachable ?? []).map((server) => `checkout>${server}`);
        await inTurn(() => prepare(request));
        for (const link of links) await stage.fault('cut', link);
        // Resetting the connections spares each request its timeout.
        const resets = setInterval(() => links.map((link) => stage.fault('sever', link).catch(() => {})), 100);
        await harness.pay(request.n).finally(() => clearInterval(resets));
        for (const target of [...links, ...(request.isPartitioned ? ['eureka-2'] : [])])
          await stage.heal('cut', target);
      },
      async settle() {
        for (const ms of probeDelays)
          for (const one of unpaidIn(stage.history()))
            await delay(ms).then(() => stage.client('checkout').ask('pay', one).done);
      },
    };
  },
};

export function checkoutSearch({ processes: all, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  // No time is skipped during a payment, because its timeouts would fire. The client has no state that survives a crash.
  const stop = { meanwhile: ['another'], repeats: 8, until: { most: slow } } as const;
  const refuse = { until: { tries: 40, most: 2500, lateRecovery: true } } as const;
  const overrides = { stop, 'cut:refuse': refuse, kill: { targets: [] }, 'kill:under-load': { targets: [] } };
  const search = withServiceFaults({ processes: all, workload, overrides, silence: slow });
  // The additional instances only crash, so calls to them get no faults.
  const faultCases = { ...search.faultCases, visited: [{ process: 'checkout', services: [...servers, ...instances] }] };
  const processes = all.flatMap((one) => {
    if (one.name === 'payments-1') return allInstances.map((name) => ({ ...one, name }));
    return one.name === 'checkout' ? { ...one, calls: allInstances } : [];
  });
  return { ...search, faultCases, processes, watch, faultTargets: allInstances, check: checkRetriedPayments };
}
