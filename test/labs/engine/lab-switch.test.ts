import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { labs } from '../../../src/labs/index.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { withLabs } from '../../support/labs/with-labs.ts';

describe('switching labs', function () {
  this.timeout(300_000);

  it('keeps the servers that the next lab needs, and stops the others', () =>
    withLabs(labs, async ({ session, signal }) => {
      await session.open('lease-pause', signal, () => {});
      const [redis, postgres] = [session.url('redis'), new URL(session.url('postgres'))];
      await session.open('redis-lock', signal, () => {});
      assert.equal(session.url('redis'), redis);
      const socket = connect(Number(postgres.port), postgres.hostname).unref();
      await assert.rejects(once(socket, 'connect'), { code: 'ECONNREFUSED' });
    }));

  itInFullSuite('starts a cluster again when the learner returns to its lab', () =>
    withLabs(labs, async ({ session, signal }) => {
      for (const lab of ['cap', 'redis-lock', 'cap']) await session.open(lab, signal, () => {});
      const { verdict } = await session.run(
        { scene: session.findLab('cap').scenes[0].id, client: 'reference' },
        signal,
      );
      assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    }),
  );
});
