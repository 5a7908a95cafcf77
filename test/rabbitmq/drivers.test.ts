import assert from 'node:assert/strict';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { scratchFolder } from '../support/scratch-folder.ts';
import { pythonPackages } from '../support/servers/python-packages.ts';
import { atMostOnce, faultsOf, fixtures, historyOf, limits, messageOptions, scenario } from './support.ts';

describe('the drivers of other languages', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  /** Asserts the fault, the source line of the publish, and that each delivery has its own UPDATE. */
  function assertFollowed(config, faults, fault, publishCall) {
    const scenarios = { order: scenario('orders', atMostOnce, faults) };
    return withAppSession(messageOptions(folder.path('.'), { ...config, scenarios }), async (session) => {
      const result = await session.search('order', limits);
      assert.deepEqual(faultsOf(result), [fault]);
      const invokes = (await historyOf(result)).events.filter(({ type }) => type === 'invoke');
      const sourceOf = async ({ line }) => (await readFile(line.file, 'utf8')).split('\n')[line.line - 1];
      const publish = invokes.find(({ operation }) => operation === 'rabbitmq.publish');
      assert.match(await sourceOf(publish), publishCall);
      const deliveries = invokes.filter(({ operation }) => operation === 'rabbitmq.deliver');
      assert.deepEqual(
        deliveries.map(({ parent }) => parent),
        [publish.op, publish.op],
      );
      for (const { op } of deliveries) {
        const update = invokes.find(({ parent, value }) => parent === op && String(value).startsWith('UPDATE'));
        assert.match(await sourceOf(update), /UPDATE stock/);
      }
    });
  }

  it('follows a message through pika, with a transaction and a worker that exits when it is disconnected', async () => {
    const start = ['python3', join(fixtures, 'service.py')];
    const env = { PYTHONPATH: await pythonPackages(join(fixtures, 'requirements.txt')) };
    const config = { root: fixtures, start, workers: [[...start, 'worker']], env };
    await assertFollowed(config, 'drop-request', 'drop-request before ACK orders', /basic_publish/);
  });

  it('follows a message through Spring AMQP', async () => {
    await cp(join(fixtures, 'spring'), folder.path('.'), { recursive: true });
    const prepare = [{ build: 'mvn --batch-mode --quiet package' }, { sql: join(fixtures, 'schema.sql') }];
    const config = { start: 'java -jar target/shop.jar', prepare, lazy: ['postgres'] };
    const faults = 'pause drop-reply drop-request late-message redeliver';
    await assertFollowed(config, faults, 'redeliver after SELECT FROM inbox', /convertAndSend/);
  });
});
