/** The fault search for the cart service. It sends concurrent changes to one item and retries until they succeed. */

import type { LabSearch } from '../../course/lab-search.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { text } from '../../protocol/text.ts';
import { longDelay } from '../../workloads/services/service-scenarios.ts';
import {
  faultCasesFor,
  linkFaults,
  maxAttempts,
  ProcessTracker,
  processFaults,
} from '../../workloads/services/service-search.ts';
import { addBook, instances, removeBook, sender } from './cart.ts';
import { CartHarness, queuesDrained } from './harness.ts';
import type { Change } from './naive.ts';

const [faulted, other] = instances;
/** Number of injection points in an instance that applies a few changes. */
const boundaries = 12;
const stores = instances.map((instance) => `${instance}>carts`);
const links = [...stores, ...instances.map((instance) => `${sender}>${instance}`)];

const run = (stage: Stage): Promise<void> =>
  sending(stage, async (send) => {
    // The second change is sent while the first is in flight, so it may arrive first.
    await Promise.all([send(addBook), send(removeBook)]);
    // The shop resends the first change, as if it had missed the acknowledgment.
    await send(addBook);
  });

const scenarios: readonly Scenario[] = [
  {
    id: 'late-duplicate',
    description: text(
      'A duplicate of an old change arrives several seconds after the latest change.',
      '最后一次变更之后过了几秒，一次旧的变更又来了。',
    ),
    run: (stage) =>
      sending(stage, async (send) => {
        await send(addBook, removeBook);
        await longDelay(stage);
        await send(addBook);
      }),
  },
  {
    id: 'duplicate-removal',
    description: text(
      'An item is removed and added back. Then a duplicate of the removal arrives.',
      '一行删掉后又加了回来，随后那次删除又来了一遍。',
    ),
    run: (stage) =>
      sending(stage, (send) => send(addBook, removeBook, { ...addBook, version: 3, quantity: 3 }, removeBook)),
  },
  {
    id: 'new-line-after-changes',
    description: text(
      'A new item is added after another item has changed several times.',
      '一行改过几次之后，又加了新的一行。',
    ),
    run: (stage) =>
      sending(stage, (send) => send(addBook, removeBook, { ...addBook, version: 3 }, { ...addBook, key: 'atlas' })),
  },
  {
    id: 'concurrent-lines',
    description: text('Three items are changed in parallel, eleven times each.', '三行同时在改，每行各改十一次。'),
    run: (stage) =>
      sending(stage, async (send) => {
        for (let version = 1; version <= 11; version += 1)
          await Promise.all(['book', 'atlas', 'pen'].map((key) => send({ key, version, quantity: version })));
      }),
  },
];

export function cartSearch(base: Pick<LabSearch, 'processes' | 'watch' | 'check'>): LabSearch {
  return {
    ...base,
    faults: [
      ...processFaults(faulted, { boundaries, links: ['carts'] }),
      ...linkFaults(sender, { boundaries, links: [faulted], most: 700 }),
    ],
    faultCases: faultCasesFor({ processes: instances, callers: [sender], answers: links, silent: stores, most: 100 }),
    scenarios,
    race: {
      contenders: [
        { process: faulted, during: 'write' },
        { process: other, during: 'write' },
      ],
      commands: 3,
      run,
    },
    run,
  };
}

/**
 * Runs a workload and waits for the queues to drain.
 * @param changes The workload. Its `send` argument sends changes in order and retries each until it is acknowledged.
 */
async function sending(
  stage: Stage,
  changes: (send: (...changes: Change[]) => Promise<void>) => Promise<unknown>,
): Promise<void> {
  const harness = new CartHarness(stage);
  const tracker = new ProcessTracker(stage);
  for (const instance of instances) tracker.keepRunning(instance, () => harness.startService(instance));
  await changes(async (...sequence) => {
    for (const change of sequence)
      for (let i = 0; i < maxAttempts; i += 1) if (await tracker.runWhenUp(() => harness.send(change))) break;
  });
  await stage.refreshState();
  await stage.waitForState(queuesDrained, () => harness.isSettled);
}
