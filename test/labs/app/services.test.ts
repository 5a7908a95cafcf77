import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { send } from '../../../src/break-my-service/deploy/traffic/http.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { listenOnLoopback } from '../../../src/servers/network/listen.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixture = (name) => join(import.meta.dirname, '../../fixtures/app', name);
const peer = (...callees) => [process.execPath, fixture('peer.mjs'), ...callees];
const node = (code, ...args) => [process.execPath, '-e', code, ...args];
const envOf = async (target) => JSON.parse((await send(target, { send: 'GET /env' }, 10_000)).body);
const add = { together: [{ send: 'POST /add' }], responses: { once: 'at most one 200' } };
const counted = (service, count) => ({ service, send: 'GET /count', expect: { '$.count': count } });
const prepare = [{ sql: fixture('schema.sql') }];

describe('named services', function () {
  this.timeout(180_000);
  const folder = scratchFolder();
  after(releaseAll);

  function session(config, use = () => {}) {
    const usual = { start: peer('STOCK'), env: { STOCK: variable('stock.url') }, scenarios: { add }, settle: '50ms' };
    const options = fixtureOptions(folder.path('.'), { ...usual, ready: undefined, prepare: [], ...config });
    return withAppSession(options, async (opened) => use((await opened.runnerFor('add')).deployment, opened));
  }
  const search = (config) => session(config, (_, opened) => opened.search('add', { seconds: 120, extent: 'whole' }));
  const notesOf = ({ notes }) => notes.map(({ en }) => en).join('\n');

  /** `stock` comes first, but calls `ledger` during startup. */
  const chain = {
    env: { STOCK: variable('stock.url'), LEDGER: variable('ledger.url'), AT_STARTUP: 1 },
    services: { stock: { start: peer('LEDGER') }, ledger: { start: peer(), reset: 'POST /reset' } },
    scenarios: { add: { ...add, before: [counted('ledger', 0)], after: [counted('ledger', [0, 1])] } },
  };

  it('starts and resets a chain without servers, and holds calls while a service restarts', () =>
    session(chain, async (deployment) => {
      const [old, callee] = [deployment.named('stock'), deployment.sandbox.callees.get('stock')];
      const { STOCK, LEDGER } = await envOf(old);
      assert.equal(STOCK, `http://127.0.0.1:${old.port}`);
      assert.equal(LEDGER, `http://127.0.0.1:${old.gateway.callPorts.get('ledger')}`);
      void old.stop();
      const address = callee.address();
      assert.equal(await Promise.race([address, nextTurn()]), undefined);
      assert.equal(await deployment.replace(old), false);
      assert.equal((await address).port, deployment.named('stock').port);
      assert.deepEqual(deployment.sandbox.guard.blocked.all, []);
    }));

  itInFullSuite('restarts everything, and closes while a call is waiting', async () => {
    const { refused } = await session(chain, async (deployment) => {
      deployment.stockSpares(1);
      await deployment.restartAll();
      await send(deployment.named('ledger'), { send: 'POST /exit' }, 10_000);
      await deployment.named('ledger').program.ended;
      const response = await deployment.withCleanState(() =>
        send(deployment.named('A'), { send: 'POST /add' }, 10_000),
      );
      assert.equal(response.status, 200);
      await deployment.named('ledger').stop();
      return { refused: assert.rejects(deployment.sandbox.callees.get('ledger').address()) };
    });
    await refused;
  });

  itInFullSuite('searches without servers, and names a helper', async () => {
    const reset = node('fetch(process.argv[1])', `${variable('broker.url')}/reset`);
    const result = await search({
      start: peer('STOCK', 'BROKER'),
      env: { STOCK: variable('stock.url'), BROKER: variable('broker.url') },
      services: { stock: { start: peer() }, broker: { helper: true, start: peer(), reset } },
      scenarios: { add: { ...add, before: [counted('broker', 0)] } },
    });
    assert.ok(result.search.tries > 5 && !result.search.found);
    assert.match(notesOf(result), /stock has no "reset"/);
  });

  itInFullSuite('searches a chain in which only the middle service has a database', async () => {
    const stock = { start: peer('LEDGER'), env: { CONNECT: 'late' }, database: 'stock', prepare };
    const result = await search({ ...chain, services: { ...chain.services, stock }, lazy: ['postgres'] });
    assert.ok(result.search.tries > 5 && !result.search.found);
  });

  itInFullSuite('keeps the base path of a url, and requires a listener', async () => {
    const seen = new Set();
    const server = createServer(({ url }, response) => response.end(String(seen.add(url).size)));
    process.env.DLAB_TEST_URL = `http://localhost:${await listenOnLoopback(server)}/v1`;
    const services = { stock: { url: variable('env:DLAB_TEST_URL'), ready: 'GET /up', reset: 'POST /reset' } };
    await session({ services }).finally(() => server.close());
    assert.deepEqual([...seen], ['/up', '/reset', '/v1/add']);
    await assert.rejects(session({ services }), /stock is not ready: nothing is listening/);
    delete process.env.DLAB_TEST_URL;
    await assert.rejects(session({ services }), /DLAB_TEST_URL is not set/);
  });

  itInFullSuite('masks a secret from the environment', async () => {
    process.env.DLAB_TEST_KEY = 'made-up-4711';
    const start = node('console.log("got", process.argv[1])', variable('env:DLAB_TEST_KEY'));
    const { message } = await session({ services: { stock: { start } } }).catch((error) => error);
    delete process.env.DLAB_TEST_KEY;
    assert.match(message, /\ngot (?!made-up)/);
  });

  const withStock = (fields, others) => ({ services: { stock: { start: peer(), ...fields }, ...others } });
  const connected = { env: { STOCK: variable('stock.url'), CONNECT: 'early' }, prepare };
  const ignoring = { ...connected, ...withStock({ database: 'stock', env: { CONNECT: '' } }) };
  for (const [title, config, message] of [
    [
      'a failed reset request',
      withStock({ reset: 'POST /wrong' }),
      /stock could not be reset: POST \/wrong failed \(404/,
    ],
    ['a failed reset command', withStock({ reset: node('throw "no queue"') }), /could not be reset.*no queue/s],
    [
      'a helper that exits',
      withStock({}, { broker: { helper: true, start: node('0') } }),
      /The helper broker .* exited/,
    ],
    [
      'a failed start that another service waits for',
      { ...chain, services: { ...chain.services, ledger: { start: node('process.exit(3)') } } },
      /The service ledger .* exited with code 3/,
    ],
    ['a service that ignores its database', ignoring, /The calls to stock did not connect/],
    [
      'a main service that ignores its database',
      { prepare, ...withStock({ database: 'stock', env: { CONNECT: 'early' } }) },
      /The requests did not connect/,
    ],
  ])
    itInFullSuite(`explains ${title}`, () => assert.rejects(session(config), { message }));
});
