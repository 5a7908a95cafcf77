/** The fault search for the price cache. */

import { setTimeout as delay } from 'node:timers/promises';
import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { probeDelays } from '../../engine/checkers/core/contract.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { type Driver, type RunContext, twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkPrices } from './checker.ts';
import { afterQuery } from './scene-steps.ts';
import { book, instance, type PriceRequest, watch } from './shop.ts';

const [reader, writer] = ['shop-1', 'shop-2'];
/** Only the relay invalidates the importer's updates, so a single fault exposes a relay that loses work. */
const importer = part('importer', {
  operations: ['update'],
  reaches: ['postgres'],
  file: 'cache-consistency/importer.ts',
});

type Request = (PriceRequest & { readonly process: string }) | 'reread';

/** Prices are unique, and both rise and fall, so that a price cannot serve as a version. */
const change =
  (process: string, product: string) =>
  (n: number): Request => ({ process, product, price: 1000 + (n % 2 === 0 ? n : -n) });

function start({ stage, tracker, faults }: RunContext): Driver<Request> {
  const untilServed = async (process: string, operation: string, request: object): Promise<void> => {
    for (const ms of probeDelays) {
      await delay(ms, undefined, { signal: stage.signal });
      if (await tracker.runWhenUp(() => stage.client(process).ask(operation, request))) return;
    }
  };
  const reread = async (): Promise<void> => {
    await untilServed(reader, 'get', book);
    await untilServed(writer, 'relay', {});
    await stage.skipTime({ maxSkip: 50_000 });
    await untilServed(writer, 'get', book);
  };
  return {
    send(request) {
      if (request === 'reread') return reread();
      const { process, ...body } = request;
      return stage.client(process).ask('price' in body ? 'update' : 'get', body);
    },
    recover: () => stage.client(writer).ask('relay', {}),
    async settle(sent) {
      const hasUpdates = sent.some((request) => request !== 'reread' && 'price' in request);
      await stage.refreshState();
      if (hasUpdates) await untilServed(writer, 'relay', {});
      await untilServed(reader, 'get', { product: 'poster' });
      // The first update would remove whatever an interrupted read has left behind, so test the cache before it.
      if (!hasUpdates && faults.some(({ kind, target }) => kind === 'kill' && target === reader)) {
        await stage.skipTime({ maxSkip: 61_000 });
        await untilServed(reader, 'get', book);
      }
      await untilServed(reader, 'get', book);
    },
  };
}

const workload: Workload<Request> = {
  // During a pause, the inputs arrive in this order, which leaves a cached price for the relay to invalidate.
  inputs: {
    update: { description: text('a price update', '一次价格更新'), generate: change(writer, 'book') },
    ordinary: { description: text('a read', '一次读取'), generate: () => ({ ...book, process: reader }) },
    import: { description: text('an imported price', '一次价格导入'), generate: change(importer.name, 'book') },
    other: {
      description: text('an imported price for another product', '另一件商品的价格导入'),
      generate: change(importer.name, 'poster'),
    },
  },
  separateInputs: {
    reread: { description: text('two reads of an unchanged price', '两次读取未变化的价格'), generate: () => 'reread' },
  },
  // Each update is checked at once, because the next one would remove a stale entry.
  steps: [['ordinary'], 'settle', ['import'], 'settle', ['update']],
  horizon: twelveHours,
  contract: { served: ({ completion }) => completion.type === 'ok' },
  start,
};

export const priceSearch: LabSearch = {
  ...withServiceFaults({
    processes: [instance(reader), instance(writer), importer],
    workload,
    // The standard pause and outage skip time, which would let a stale entry expire unnoticed.
    cases: [{ id: 'stop:long', meanwhile: ['others'], until: { most: 2000 } }],
    overrides: { 'cut:refuse': { until: { tries: 40, most: 2500, fastForward: true } } },
  }),
  watch,
  check: checkPrices,
  race: {
    contenders: [{ process: reader }, { process: writer, service: 'redis' }],
    start: afterQuery,
    commands: 3,
    async run(stage, started, requests) {
      const reading = requests.send('ordinary');
      await Promise.race([started, reading]);
      await requests.send('update');
      await requests.recover();
      await Promise.all([reading, stage.client(writer).ask('get', book).done]);
    },
  },
};
