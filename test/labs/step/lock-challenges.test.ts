import assert from 'node:assert/strict';
import { join } from 'node:path';
import { labs } from '../../../src/labs/index.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { useStepMode } from '../../support/labs/step-session.ts';

const labOf = (id: string) => labs.find((lab) => lab.id === id) ?? assert.fail(id);
const fixture = (path: string) => ({ client: 'mine', mine: join(import.meta.dirname, '../../fixtures', path) });

describe('Redis lock challenges', () => {
  const step = useStepMode(labOf('redis-lock'));
  const challenge = 'own-lock';

  it('does not abort a transaction that watches a key with a lease', async () => {
    const code = fixture('labs/redis-lock/answers/right/watch-and-multi.ts');
    const moves = ['run A', 'run A>redis', 'run B>redis'];
    await step({ challenge, ...code, moves });
    const { verdict } = await step({ challenge, ...code, moves: [...moves, 'finish'] });
    assert.equal(verdict?.outcome, 'holds', verdict?.sentence.en);
  });

  itInFullSuite('counts only consecutive retries after a lost grant', async () => {
    const [drop, retry] = ['drop B>redis', 'run B>redis'];
    const moves = [drop, retry, retry, retry, 'run A', 'run A>redis', drop, retry, retry, drop, retry, retry];
    assert.equal((await step({ challenge, client: 'naive', moves })).end, undefined);
    assert.equal((await step({ challenge, client: 'naive', moves: [...moves, retry] })).end?.reached, true);
  });
});

describe('ZooKeeper lock challenges', () => {
  const step = useStepMode(labOf('zk-sequential-lock'));

  itInFullSuite('attributes a deleted node to the expired session every time', async () => {
    const moves = ['run B>zookeeper', 'expire-session A>zookeeper', 'finish'];
    for (let round = 0; round < 20; round++) {
      await step({ challenge: 'jump-the-queue', client: 'solution', moves: [] });
      const { verdict, events } = await step({ challenge: 'jump-the-queue', client: 'solution', moves });
      assert.ok(events.some((event) => event.type === 'fault' && event.fault === 'expire-session'));
      assert.ok(events.some((event) => event.type === 'state' && event.cause === 'closeSession'));
      assert.equal(verdict?.outcome, 'holds', verdict?.sentence.en);
    }
  });

  itInFullSuite('credits no protection if the request never arrived', async () => {
    const { verdict } = await step({
      challenge: 'orphan-node',
      client: 'naive',
      moves: ['lose B>zookeeper', 'finish'],
    });
    assert.equal(verdict?.outcome, 'holds');
    assert.match(verdict.summary?.explanation.en ?? '', /may not have tested/);
    assert.equal(verdict.summary?.decisive, undefined);
  });

  itInFullSuite('holds a client that polls with automatic commands', async () => {
    const code = fixture('step/polling-znode-lock.ts');
    const { actors } = await step({ challenge: 'orphan-node', ...code, moves: ['run B>zookeeper'] });
    assert.equal(actors[1]?.steps[0]?.command?.operation, 'zookeeper.children');
  });
});
