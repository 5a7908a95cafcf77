import assert from 'node:assert/strict';
import { readHistory } from '../../src/common/history/read.ts';
import { productName } from '../../src/common/servers/server-kinds.ts';
import { xa } from '../../src/labs/xa/lab.ts';
import { assertExpected } from '../support/labs/lab-tests.ts';
import { withLabs } from '../support/labs/with-labs.ts';

describe('xa on MySQL', () => {
  it('produces the expected outcomes, and records the product', () =>
    withLabs([xa], async ({ session }) => {
      const [file = ''] = await assertExpected(session, xa, [
        { scene: 'coordinator-hangs', client: 'naive' },
        ...xa.scenes.map(({ id }) => ({ scene: id, client: 'reference' })),
      ]);
      for (const server of (await readHistory(file)).history.header.services)
        assert.match(productName(server), /^MySQL \d/);
    }));
});
