/** Runs Break My Service on the sample services. */
import assert from 'node:assert/strict';
import { readFile, symlink } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { copySampleService } from '../../scripts/setup/sample-workspace.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { assertFindings, assertPasses, type ExpectedFinding, testTimeout } from './support/break-service.ts';

const shopFindings: readonly ExpectedFinding[] = [
  { invariant: 'stock matches orders', faults: /^pause after SELECT FROM product$/ },
  {
    invariant: 'stock matches orders',
    faults: /^pause after EVAL lock:product:book$/,
    warning: 'released-before-commit',
  },
  { invariant: 'one coupon per customer', faults: /^pause after SELECT FROM coupon$/ },
];

const orderFindings: readonly ExpectedFinding[] = [
  { invariant: 'a charged order is paid', faults: /^drop-reply after POST \/charges$/, lab: 'saga' },
  { invariant: 'refunded once', faults: /^drop-reply after POST \/refunds$/, lab: 'idempotency' },
  { invariant: 'reservations match orders', faults: /^late-request before POST \/reserve$/, lab: 'tcc' },
  { invariant: 'reservations match orders', faults: /^drop-reply after UPDATE orders$/, lab: 'local-message-table' },
];

const pointsFindings: readonly ExpectedFinding[] = [
  { invariant: 'points match orders', faults: /^drop-reply after COMMIT$/, lab: 'local-message-table' },
  { invariant: 'one gift', faults: /^drop-reply after UPDATE account$/, lab: 'local-message-table' },
  { invariant: 'the mailing list is current', faults: /^late-message before DELIVER profiles$/, lab: 'request-order' },
];

/** For each finding, the file that it points at and text that first occurs on its line. */
const sourceLines = {
  'shop-express': [
    ['buggy.mjs', 'SELECT stock FROM product'],
    ['buggy.mjs', 'release(lock)'],
    ['buggy.mjs', 'SELECT id FROM coupon'],
  ],
  'shop-spring': [
    ['BuggyShop.java', 'SELECT stock FROM product'],
    ['BuggyShop.java', 'locks.release('],
    ['BuggyShop.java', 'SELECT id FROM coupon'],
  ],
  'orders-express': [
    ['buggy.mjs', "'paid' : 'failed'"],
    ['buggy.mjs', '/refunds'],
    ['inventory/buggy.mjs', 'db.query(sql, [order])'],
    ['buggy.mjs', "'failed'], 'canceled'"],
  ],
  'points-express': [
    ['buggy.mjs', 'INSERT INTO orders'],
    ['buggy.mjs', 'SET gifts'],
    ['buggy.mjs', 'UPDATE mailing_list'],
  ],
} as const;

for (const [name, lines] of Object.entries(sourceLines)) {
  describe(`the ${name} sample`, function () {
    this.timeout(testTimeout);
    const scratch = scratchFolder();
    let folder: string;

    beforeEach(async () => {
      folder = scratch.path(name);
      copySampleService(name, folder);
      await symlink(join(root, 'node_modules'), scratch.path('node_modules'), 'junction');
    });

    it('has service files that differ only in the start commands', async () => {
      const withoutStart = async (file: string): Promise<object> =>
        JSON.parse(await readFile(join(folder, file), 'utf8'), (key, value) => (key === 'start' ? undefined : value));
      assert.deepEqual(await withoutStart('fixed.app.json'), await withoutStart('buggy.app.json'));
    });

    it('fails each scenario at the expected source line in the buggy version', async () => {
      const findings = { 'orders-express': orderFindings, 'points-express': pointsFindings }[name] ?? shopFindings;
      const results = await assertFindings({ folder, file: 'buggy.app.json' }, findings);
      for (const [index, [file, code]] of lines.entries()) {
        const actual = results[index]?.line;
        assert.ok(actual, `The finding at "${code}" has no source line.`);
        const source = (await readFile(actual.file, 'utf8')).split('\n');
        assert.deepEqual(
          [actual.file.split(sep).slice(-file.split('/').length).join('/'), actual.line],
          [file, source.findIndex((line) => line.includes(code)) + 1],
        );
      }
    });

    it('passes a complete search without warnings in the fixed version', () =>
      assertPasses({ folder, file: 'fixed.app.json' }));
  });
}
