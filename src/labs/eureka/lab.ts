import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { checkPayments } from './checker.ts';
import { EurekaHarness, instances, servers } from './harness.ts';
import { RestartHarness } from './restart-harness.ts';
import { checkoutSearch } from './search.ts';

const checkoutScene = sceneFactory({
  processes: [
    part('checkout', { operations: ['pay'], reaches: servers, calls: instances }),
    ...instances.map((name) =>
      part(name, {
        part: 'payments',
        file: 'eureka/payments.ts',
        operations: ['run', 'leave', 'charge'],
        reaches: ['eureka-1'],
      }),
    ),
  ],
  watch: ['payments', 'overdue/'],
  failing: ['naive', 'cached'],
  check: checkPayments,
});

const twoLists = checkoutScene({
  id: 'two-lists',
  async run(stage) {
    const harness = new EurekaHarness(stage);
    await harness.start('payments-1');
    await harness.pay(1);
    await stage.fault('cut', 'eureka-2');
    harness.startService('payments-2');
    await stage.client('payments-1').ask('leave', {}).done;
    await stage.refreshState();
    await harness.waitUntilListed('eureka-1', ['payments-2']);
    await stage.fault('kill', 'payments-1');
    await harness.pay(2);
    await stage.heal('cut', 'eureka-2');
    await harness.waitUntilListed('eureka-2', ['payments-2']);
  },
});

const selfPreservation = checkoutScene({
  id: 'self-preservation',
  async run(stage) {
    const harness = new EurekaHarness(stage);
    await harness.start(...instances);
    const preferred = (await harness.pay(1)) ?? 'payments-1';
    await stage.fault('kill', preferred);
    if (!stage.faultless) await harness.waitUntilListed('eureka-2', [preferred], 'overdue/payments');
    // Pay twice so that a round-robin client also hits the dead instance.
    for (const number of [2, 3]) await harness.pay(number);
  },
});

const noRegistry = checkoutScene({
  id: 'no-registry',
  failing: ['naive'],
  async run(stage) {
    const harness = new EurekaHarness(stage);
    await harness.start('payments-1');
    await harness.pay(1);
    for (const server of servers) await stage.fault('cut', `checkout>${server}`);
    await harness.pay(2);
  },
});

const restart = checkoutScene({
  id: 'restart',
  extra: true,
  async run(stage) {
    const harness = new RestartHarness(stage);
    await harness.begin();
    await harness.restartInstance();
    await harness.end();
  },
});

const outOfService = checkoutScene({
  id: 'out-of-service',
  extra: true,
  failing: [],
  processes: [
    ...checkoutScene.defaults.processes,
    part('operator', { file: 'eureka/operator.ts', operations: ['withdraw', 'restore'], reaches: ['eureka-1'] }),
  ],
  async run(stage) {
    const harness = new RestartHarness(stage);
    await harness.begin();
    await harness.operate('withdraw');
    await harness.restartInstance();
    await harness.operate('restore');
    await harness.end();
  },
});

export const eureka: Lab = defineLab({
  id: 'eureka',
  track: 'services',
  position: 193,
  services: servers.map((id) => ({ id, kind: 'eureka', group: 'eureka' })),
  clients: [
    naiveClient,
    { id: 'cached', title: text('with a cache', '加缓存') },
    { ...referenceClient, file: 'solution.ts' },
  ],
  scenes: [twoLists, selfPreservation, noRegistry, restart, outOfService],
  search: checkoutSearch(checkoutScene.defaults),
});
