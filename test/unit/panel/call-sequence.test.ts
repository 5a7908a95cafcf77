import assert from 'node:assert/strict';
import { RunModel } from '../../../webview/model/run-model.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import type { SequenceRow } from '../../../webview/sequence/model/sequence-types.ts';
import { keyRows } from '../../../webview/sequence/visible-rows.ts';
import { lineName } from '../../../webview/source/line-names.ts';
import { recordedCalls } from '../../support/histories/recorded-calls.ts';

const runs = recordedCalls();
type Name = keyof typeof runs;

/** Returns the rows that remain when everything that can be folded is. */
function foldedRows(name: Name): SequenceRow[] {
  const { header, events } = runs[name];
  return keyRows(sequenceOf(new RunModel(header, events)), 0, { width: 490, language: 'en', measure: () => 100 });
}

/** Omits the bodies, the durations and the values of keys. */
function textOf({ from, to, label, reply, changes }: SequenceRow): string {
  const remarks = changes.map(({ text }) => ` [${text.en.split(':')[0]}]`);
  const line = `${[from, ...to].join('>')}: ${label.en}${reply ? ` → ${reply.en}` : ''}${remarks}`;
  return line.replace(/ \{.*?\}| after [\d.]+ m?s/g, '');
}

const insert = 'inventory>postgres: INSERT INTO reservation VALUES (7) → 1 row';
const pick = 'inventory>warehouse: POST /picks → 202';
const cancel = 'A>inventory: POST /cancel';
const lostCharge = ['A>payments: POST /charges [idempotency key]', 'payments>A: response lost (201)'];
const crash = ['inventory: killed', 'A: POST /reserve → connection lost', cancel, 'inventory: restarts'];
const stories: Partial<Record<Name, readonly string[]>> = {
  lostRequest: ['A>inventory: POST /reserve → request lost', cancel],
  unavailable: ['A>inventory: POST /reserve → 503, not delivered', cancel],
  late: [
    'A>inventory: POST /reserve → delayed in the network',
    'A: POST /reserve → timed out',
    cancel,
    'inventory>postgres: DELETE FROM reservation WHERE id = 7 → 0 rows',
    'A>inventory: POST /reserve arrives late',
    insert,
    pick,
    'inventory>A: 201 → not received',
  ],
  gatewayTimeout: ['A: POST /charges → 504, timed out', 'payments>A: 201 (replayed) → not received'],
  duplicate: [insert, pick, 'inventory>A: 201', 'A>inventory: POST /reserve arrives again', insert, pick],
  replayed: [...lostCharge, 'A>payments: POST /charges → 201 (replayed) [same idempotency key]'],
  newKey: [...lostCharge, 'A>payments: POST /charges → 201 [new idempotency key]'],
  callerCrash: ['A>payments: POST /charges → 201 [idempotency key]', 'A: killed', 'A: POST /orders → no response'],
  calleeCrash: [insert, 'inventory>A: 201 → not received', ...crash],
  overlap: [insert.replace(':', ': for A:'), insert.replace(':', ': for B:'), 'inventory>B: 201', 'inventory>A: 201'],
  nestedCrash: [insert, ...crash],
};

describe('the sequence diagram across services', () => {
  for (const [name, story] of Object.entries(stories)) {
    it(`keeps the decisive rows of the run "${name}" in order`, () => {
      const rows = foldedRows(name as Name);
      assert.deepEqual(
        rows.map(textOf).filter((line) => story.includes(line)),
        story,
      );
      assert.equal(rows.filter(({ kind }) => kind === 'fault').length, 1);
    });
  }

  it('folds a loop of calls with their SQL, except for its ends, the faulted call and the next one', () => {
    const lines = foldedRows('loop').map(textOf).join('\n');
    assert.deepEqual(lines.match(/(?<=items\/)\d+/g), ['1', '15', '15', '16', '30']);
    assert.equal(lines.match(/SET labels/g)?.length, 5);
  });

  it('tells apart files of the same name', () => {
    const files = ['/shop/orders.mjs', '/shop/stock/src/orders.mjs'] as const;
    const { header, events } = JSON.parse(JSON.stringify(runs.late).replaceAll('/shop/inventory.mjs', files[1]));
    const names = files.map((file) => lineName(new RunModel(header, events), { file, line: 6 }));
    assert.deepEqual(names, ['orders.mjs:6', 'stock/…/orders.mjs:6']);
  });

  it('locates each call outside the helper that sends all of them', () => {
    const calls = foldedRows('callerCrash').filter(({ isHttp, kind }) => isHttp && kind === 'message');
    assert.deepEqual(
      calls.map(({ line }) => `${line?.file}:${line?.line}`),
      ['/shop/orders.mjs:10', '/shop/inventory.mjs:7', '/shop/orders.mjs:17'],
    );
  });
});
