/** Runs of `test/fixtures/call-diagrams` with each fault at a call. Run this file with Node to record them again. */
import { readFileSync, writeFileSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import { migrate } from '../../../src/common/history/migration/migrate.ts';
import { readHistory } from '../../../src/common/history/read.ts';
import type { History } from '../../../src/common/protocol/history.ts';
import { fixtureOptions, variable } from '../app/fixture-service.ts';

const folder = join(import.meta.dirname, '../../fixtures/call-diagrams');
const file = join(folder, 'runs.json.br');

const reserve = { scenario: 'orders', server: 'inventory', statement: 'POST /reserve', side: 'before' } as const;
const charge = { scenario: 'orders', server: 'payments', statement: 'POST /charges', side: 'after' } as const;
const cases = {
  lostRequest: { ...reserve, fault: 'drop-request' },
  unavailable: { ...reserve, fault: 'unavailable' },
  late: { ...reserve, fault: 'late-request' },
  gatewayTimeout: { ...charge, fault: 'late-request', side: 'before' },
  duplicate: { ...reserve, fault: 'duplicate' },
  replayed: { ...charge, fault: 'drop-reply' },
  callerCrash: { ...charge, fault: 'crash' },
  calleeCrash: { ...reserve, fault: 'crash', side: 'after', callee: true },
  nestedCrash: { ...reserve, fault: 'crash', service: 'inventory', server: 'warehouse', statement: 'POST /picks' },
  overlap: {
    ...reserve,
    scenario: 'pair',
    fault: 'pause',
    service: 'inventory',
    server: 'warehouse',
    statement: 'POST /picks',
  },
  newKey: { ...charge, scenario: 'unsafe', fault: 'drop-reply' },
  loop: { ...reserve, scenario: 'bulk', fault: 'duplicate', statement: 'POST /items/*/label.pdf', occurrence: 15 },
} as const;

const orderOf = (scenario: string): number[] => (scenario === 'pair' ? [1, 2] : [1]);

export function recordedCalls(): Record<keyof typeof cases, History> {
  const runs = JSON.parse(brotliDecompressSync(readFileSync(file)).toString());
  for (const name in runs) runs[name] = migrate(runs[name]);
  return runs;
}

if (process.argv[1] === import.meta.filename) {
  const { withAppSession } = await import('../../../src/break-my-service/session/session.ts');
  await using histories = await mkdtempDisposable(join(tmpdir(), 'calls-'));
  const invariants = {
    calls: { 'charged once': 'at most one POST /charges' },
    noRows: { 'no leaked stock': "SELECT id, state FROM orders JOIN reservation USING (id) WHERE state = 'canceled'" },
  };
  const options = fixtureOptions(folder, {
    start: [process.execPath, 'orders.mjs'],
    ready: undefined,
    prepare: [{ sql: 'schema.sql' }],
    env: { INVENTORY_URL: variable('inventory.url'), PAYMENTS_URL: variable('payments.url') },
    services: {
      inventory: { start: [process.execPath, 'inventory.mjs'], env: { WAREHOUSE_URL: variable('warehouse.url') } },
      warehouse: { routes: { 'POST /picks': { status: 202 } } },
      payments: {
        gatewayTimeout: '200ms',
        routes: { 'POST /charges': { status: 201, json: { id: `ch_${variable('id')}` }, idempotencyKey: true } },
      },
    },
    scenarios: Object.fromEntries(
      Object.values(cases).map(({ scenario }) => [
        scenario,
        { together: orderOf(scenario).map(() => ({ send: `POST /${scenario}` })), ...invariants },
      ]),
    ),
  });
  const runs: Record<string, History> = {};
  await withAppSession(
    { ...options, settings: { ...options.settings, historyFolder: histories.path } },
    async (session) => {
      for (const [name, { scenario, ...fault }] of Object.entries(cases)) {
        const { history } = await session.replayCase({
          scenario,
          order: orderOf(scenario),
          faults: [{ request: 1, occurrence: 1, ...fault }],
        });
        runs[name] = (await readHistory(history)).history;
      }
    },
  );
  writeFileSync(file, brotliCompressSync(JSON.stringify(runs).replaceAll(folder, '/shop')));
}
