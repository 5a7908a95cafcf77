import assert from 'node:assert/strict';
import { sideBySideLines } from '../../../src/cli/output/side-by-side.ts';
import { isolation } from '../../../src/labs/isolation/lab.ts';
import { summarize } from '../../../src/labs/isolation/summary.ts';
import { withLab } from '../../support/labs/with-labs.ts';

describe('isolation on MariaDB', () => {
  const services = isolation.services.map((one) => (one.kind === 'mysql' ? { ...one, kind: 'mariadb' } : one));

  it('names the product, and the client that blocks a statement', () =>
    withLab({ ...isolation, services, summarize }, async ({ session, signal }) => {
      const { verdict } = await session.runInBackground({ scene: 'gap-lock', client: 'repeatable-read' }, signal);
      assert.match(verdict.sentence.en, /^On MariaDB \(in place of MySQL\), .* deadlock/);
      const table = sideBySideLines(verdict).join('\n');
      assert.match(table, /Postgres +MariaDB/);
      assert.match(table, /A +INSERT .* 1 row +(✗ )?waits for B/);
    }));
});
