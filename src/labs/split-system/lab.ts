import { text } from '../../common/text/text.ts';
import { defineLab, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { namesOf, type Participant, part } from '../../engine/processes/process-spec.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { checkOwnerDown, checkReports, checkSchemaChange, checkSecondSplit, checkSplit } from './checker.ts';
import { monolithOperations, operations } from './operations.ts';
import { reportSearch } from './search.ts';
import { type Owner, services } from './tables.ts';

function service(name: string, as: Owner, asked: readonly string[], options: { part?: string; calls?: string[] } = {}) {
  return part(name, { file: 'split-system/owners.ts', operations: asked, reaches: ['postgres'], as, ...options });
}

/** Returns the participant that generates the report with the selected client's code. */
function reporting(round: 'roundOne' | 'roundTwo'): Participant {
  const calls = ['users', 'goods', 'stock', 'purchasing', 'price'];
  return part('orders', { part: round, operations: ['report'], reaches: ['postgres'], as: 'orders', calls });
}

const others = [
  service('users', 'users', ['customers', 'moves']),
  service('goods', 'goods', ['products', 'page'], { calls: ['price'] }),
  service('purchasing', 'purchasing', ['arriving', 'margin'], { calls: ['price'] }),
];
const stock = service('stock', 'stock', ['inStock', 'worth', 'arrives'], { calls: ['price'] });

/** The cart and price operations, which belong to the orders service until the second split. */
const ownedByOrders = [
  service('cart', 'orders', ['total'], { part: 'cartOfTheOrders' }),
  service('price', 'orders', ['prices']),
];
const standalone = [service('cart', 'cart', ['total'], { calls: ['price'] }), service('price', 'price', ['prices'])];

const dba = part('dba', {
  file: 'split-system/dba.ts',
  operations: ['split', 'splitAgain', 'addCurrency', 'dropCurrency', 'truth'],
  reaches: ['postgres'],
});

const monolith = part('monolith', {
  file: 'split-system/modules.ts',
  operations: monolithOperations.map(({ operation }) => operation),
  reaches: ['postgres'],
  as: 'monolith',
});

const watch = ['owner/'];

/**
 * Runs the last participant in its own process, and all other participants in a shared process. Running one process per
 * participant would overload a laptop.
 */
function together(...participants: readonly Participant[]): Pick<Scene, 'processes' | 'sharing' | 'watch'> {
  return { processes: participants, sharing: [namesOf(participants.slice(0, -1))], watch };
}

async function perform(stage: Stage, process: string, operation: string, request: unknown = {}): Promise<void> {
  await stage.client(process).ask(operation, request).ok();
}

/** Runs a migration and records the resulting table ownership. */
async function administer(stage: Stage, operation: string): Promise<void> {
  await perform(stage, 'dba', operation);
  await stage.refreshState();
}

/** Requests the report, and then fetches the expected result for comparison. */
async function report(stage: Stage): Promise<void> {
  await stage.client('orders').ask('report', {}).done;
  await perform(stage, 'dba', 'truth');
}

/** Calls each operation in turn, continuing after failures. */
async function useAll(stage: Stage, all: typeof operations): Promise<void> {
  for (const { process, operation, request } of all) await stage.client(process).ask(operation, request).done;
}

const reportScene = sceneFactory(together(dba, ...others, stock, ...ownedByOrders, reporting('roundOne')));

const oneSchema = reportScene({
  id: 'one-schema',
  faults: false,
  run: report,
  check: checkReports,
});

const split = reportScene({
  id: 'split',
  failing: ['naive', 'chatty'],
  faults: false,
  async run(stage) {
    await report(stage);
    await administer(stage, 'split');
    // Change the data so that any copy made before the split is stale.
    await perform(stage, 'users', 'moves', { id: 1, city: 'Bergen' });
    await perform(stage, 'stock', 'arrives', { id: 2, quantity: 10 });
    await report(stage);
    await perform(stage, 'stock', 'arrives', { id: 1, quantity: 5 });
    await report(stage);
  },
  check: checkSplit,
});

const change = reportScene({
  id: 'change',
  ...together(dba, monolith, ...others, stock, ...ownedByOrders, reporting('roundOne')),
  failing: ['naive'],
  faults: false,
  async run(stage) {
    await administer(stage, 'addCurrency');
    await useAll(stage, monolithOperations);
    await administer(stage, 'dropCurrency');
    await administer(stage, 'split');
    await report(stage);
    await administer(stage, 'addCurrency');
    await useAll(stage, operations);
  },
  check: checkSchemaChange,
});

const splitAgain = reportScene({
  id: 'split-again',
  ...together(dba, ...others, stock, ...standalone, reporting('roundTwo')),
  failing: ['naive', 'chatty'],
  faults: false,
  async run(stage) {
    await administer(stage, 'split');
    await administer(stage, 'splitAgain');
    await report(stage);
    await administer(stage, 'addCurrency');
    await useAll(stage, operations);
  },
  check: checkSecondSplit,
});

const ownerDown = reportScene({
  id: 'owner-down',
  // `stock` comes last so that it gets its own process and can be killed separately.
  ...together(dba, ...others, ...ownedByOrders, reporting('roundOne'), stock),
  failing: ['naive', 'chatty'],
  // The naive client's join fails with a permission error even when no fault is injected.
  brokenAnyway: true,
  async run(stage) {
    await administer(stage, 'split');
    await report(stage);
    await perform(stage, 'stock', 'arrives', { id: 2, quantity: 10 });
    const point = await stage.crashPoint('stock', { side: 'before', service: 'postgres' });
    const asked = stage.client('orders').ask('report', {});
    // Kill the service after it receives the request but before it responds.
    await point.reached(asked);
    await stage.fault('kill', 'stock');
    await asked.done;
    await perform(stage, 'dba', 'truth');
    await useAll(
      stage,
      operations.filter(({ process }) => process !== 'stock'),
    );
    await stage.heal('kill', 'stock');
    await report(stage);
  },
  check: checkOwnerDown,
});

export const splitSystem: Lab = defineLab({
  id: 'split-system',
  track: 'services',
  position: 200,
  services,
  clients: [
    { id: 'naive', title: text('naive: joins', '朴素写法：照旧联表') },
    { id: 'chatty', title: text('one call per line', '一行一次调用') },
    { ...referenceClient, pattern: 'api-composition.ts' },
  ],
  starter: 'naive',
  scenes: [oneSchema, split, change, splitAgain, ownerDown],
  search: reportSearch(reportScene.defaults),
});
