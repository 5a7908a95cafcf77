/** Tests the ZooKeeper lock with aborts and session expiration. */
import assert from 'node:assert/strict';
import type { ZooKeeper } from '../../../../src/common/learner-api/api.ts';
import { acquireZooKeeperLock } from '../../../../src/patterns/zookeeper-lock.ts';
import type { Library } from '../../../../src/servers/zookeeper/connector/driver.ts';
import { Ensemble, libraries } from '../../support/zookeeper.ts';
import { atEveryAbortPoint } from './support/abort-points.ts';
import { until } from './support/until.ts';

const path = '/locks/order-1';

describe('the ZooKeeper lock under production conditions', () => {
  const ensemble = new Ensemble();
  let library: Library;
  let client: ZooKeeper;
  before(() => ensemble.start());
  beforeEach(async () => {
    library = await (libraries['node-zookeeper-client'] ?? assert.fail())();
    client = await ensemble.client(library);
  });
  afterEach(() => ensemble.clear());
  after(() => ensemble.close());

  const queued = async (node: string): Promise<number> =>
    (await client.exists(node)) ? (await client.children(node)).length : 0;

  for (const contended of [false, true]) {
    it(`leaves no znode after an abort at any request, ${contended ? 'behind a holder' : 'on a new path'}`, async () => {
      let runs = 0;
      await atEveryAbortPoint(async (point) => {
        const { signal } = point;
        const node = `${path}-${runs++}`;
        const holder = contended ? await acquireZooKeeperLock(client, node) : undefined;
        const work = async (): Promise<void> => {
          const lock = await acquireZooKeeperLock(point.client(client), node, { signal });
          try {
            await lock.fence(signal);
            await lock.confirm(signal);
          } finally {
            await lock.release(signal);
          }
        };
        const working = work().catch((error) => assert.equal(error, point.reason));
        await point.settled();
        await holder?.release();
        await working;
        await point.settled();
        assert.equal(await queued(node), 0);
      });
    });
  }

  it('leaves the queue for any abort reason', async () => {
    await acquireZooKeeperLock(client, path);
    for (const reason of [null, 'stop', { code: 'SessionExpired' }, { code: 'NoNode' }]) {
      const controller = new AbortController();
      const waiting = acquireZooKeeperLock(client, path, { signal: controller.signal });
      await until('the waiter is queued', async () => (await queued(path)) === 2);
      controller.abort(reason);
      await assert.rejects(waiting, (error) => error === reason);
      await until('the waiter has left', async () => (await queued(path)) === 1);
    }
  });

  it('reports the loss to a holder that outlasts its session, and gives the second worker a higher token', async () => {
    const { client: isolated, link } = await ensemble.linked(library, 3000);
    const slow = await acquireZooKeeperLock(isolated, path);
    const fence = await slow.fence();
    link.cut();
    const second = await acquireZooKeeperLock(client, path);
    assert.equal(slow.held, false);
    await until('the holder is notified', () => slow.lost.aborted);
    assert.equal(await slow.release(), false);
    assert.ok((await second.fence()) > fence);
  });
});
