/** The fault search for the price cache. */

import { setTimeout as delay } from 'node:timers/promises';
import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { probeDelays } from '../../engine/checkers/core/contract.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { finishes } from '../../engine/search/workload/blocking.ts';
import { type Driver, type RunContext, twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import type { Operation } from '../../engine/stage/stage.ts';
import { checkUnderFaults } from './checker.ts';
import { priceModel, type State, situations } from './model.ts';
import type { Step } from './price-history.ts';
import { afterQuery } from './scene-steps.ts';
import { book, instance, type PriceRequest, watch } from './shop.ts';

const [reader, writer] = ['shop-1', 'shop-2'];
const poster: PriceRequest = { product: 'poster' };
/** Only the relay invalidates the importer's updates, so a single fault exposes a relay that loses work. */
const importer = part('importer', {
  operations: ['update'],
  reaches: ['postgres'],
  file: 'cache-consistency/importer.ts',
});

type Single = PriceRequest & { readonly process: string; readonly times?: number; readonly slow?: true };
type Request = Single | 'reread' | 'relay' | 'commit';

const isUpdate = (request: Request): boolean => typeof request === 'object' && 'price' in request;

/** Prices are unique, and both rise and fall, so that a price cannot serve as a version. */
const change =
  (process: string, product: string, more?: Partial<Single>) =>
  (n: number): Single => ({ process, product, price: 1000 + (n % 2 === 0 ? n : -n), ...more });

function start({ stage, tracker, faults }: RunContext): Driver<Request> {
  const untilServed = async (process: string, operation: string, request: object): Promise<void> => {
    for (const ms of probeDelays) {
      await delay(ms, undefined, { signal: stage.signal });
      if (await tracker.runWhenUp(() => stage.client(process).ask(operation, request))) return;
    }
  };
  const reread = async (): Promise<void> => {
    await untilServed(reader, 'get', poster);
    await untilServed(writer, 'relay', {});
    await stage.skipTime({ maxSkip: 58_000 });
    await untilServed(writer, 'get', poster);
  };
  const ask = ({ process, slow: _, ...body }: Single): Operation =>
    stage.client(process).ask('price' in body ? 'update' : 'get', body);
  const recover = (): Operation => stage.client(writer).ask('relay', {});
  /** Lets the slow import commit. */
  let commit = async (): Promise<unknown> => undefined;
  const beginSlowly = async (request: Single): Promise<void> => {
    const point = await stage.crashPoint(request.process, { side: 'before', words: 'commit' });
    const importing = ask(request);
    commit = () => {
      point.release();
      return importing.done;
    };
    await point.reached(importing);
  };
  // The relay may wait for the slow import.
  const relay = ({ done } = recover()): Promise<unknown> => Promise.all([done, finishes(stage, done).then(commit)]);
  return {
    send(request) {
      if (typeof request === 'string') return { reread, relay, commit }[request]();
      return request.slow ? beginSlowly(request) : ask(request);
    },
    recover,
    async settle(sent) {
      const hasUpdates = sent.some(isUpdate);
      await commit();
      await stage.refreshState();
      if (hasUpdates) await untilServed(writer, 'relay', {});
      await untilServed(reader, 'get', poster);
      // The first update would remove whatever an interrupted read has left behind, so test the cache before it.
      if (!hasUpdates && faults.some(({ kind, target }) => kind === 'kill' && target === reader)) {
        await stage.skipTime({ maxSkip: 61_000 });
        await untilServed(reader, 'get', book);
      }
      await untilServed(reader, 'get', book);
    },
  };
}

const workload: Workload<Request, State, Step> = {
  model: priceModel,
  situations,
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
  boundaryInputs: {
    revert: {
      description: text('an update back to the initial price', '恢复最初价格的更新'),
      generate: (n, earlier, state) =>
        change(writer, 'book', earlier.some(isUpdate) ? { price: Number(state('book').prices[0]) } : {})(n),
    },
    many: {
      description: text('120 imported prices for another product', '另一件商品的 120 次价格导入'),
      generate: change(importer.name, 'poster', { times: 120 }),
    },
    slowImport: {
      description: text('an import that has not committed', '尚未提交的价格导入'),
      generate: change(importer.name, 'book', { slow: true }),
    },
    commit: { description: text('the commit of that import', '该导入的提交'), generate: () => 'commit' },
    elsewhere: {
      description: text('a read on another instance', '另一个实例上的读取'),
      generate: () => ({ ...book, process: writer }),
    },
    relay: { description: text('a relay call', '一次 relay 调用'), generate: () => 'relay' },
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
    cases: [
      { id: 'stop:long', meanwhile: ['others'], until: { most: 2000 } },
      // Whatever the invalidations left in Redis expires before the refill.
      {
        id: 'stop',
        meanwhile: ['others', 'recovery', 'time'],
        until: { most: 2000 },
        appliesAt: ({ during, service }) => during === 'get' && service === 'postgres',
      },
    ],
    overrides: { 'cut:refuse': { until: { tries: 40, most: 2500, fastForward: true } } },
  }),
  watch,
  // A price of 0 is easily mistaken for a missing entry.
  content: (schema) => schema.replace("('poster', 8)", "('poster', 0)"),
  check: checkUnderFaults,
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
