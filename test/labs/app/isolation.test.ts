/** Break My Service beside a second, real Redis that the service file omits. */
import assert from 'node:assert/strict';
import { withAppSession } from '../../../src/break-my-service/session.ts';
import { withSandbox } from '../../../src/break-my-service/system/sandbox.ts';
import { connectionUrl } from '../../../src/servers/core/connection-url.ts';
import { withRedis } from '../../../src/servers/redis/connection.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, serviceCommand } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const [node, service] = serviceCommand;
const scenarios = { race: { together: [{ send: 'POST /redis-race' }] } };
const spend = { spend: { together: [{ send: 'POST /spend' }], responses: { once: 'at most one 200' } } };

describe('Break My Service with a server outside the sandbox', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  after(releaseAll);

  function withOutsideRedis(use) {
    const options = fixtureOptions(folder.path('.'), { servers: ['redis'], prepare: [], scenarios });
    return withSandbox(options, ({ endpoints }) => {
      const endpoint = endpoints.get('redis');
      const keys = () => withRedis(endpoint, (redis) => redis.keys('*'));
      return use({ url: connectionUrl('redis', endpoint), address: `127.0.0.1:${endpoint.port}`, keys });
    });
  }

  const search = (config) =>
    withAppSession(
      fixtureOptions(folder.path('.'), { scenarios: spend, faults: ['drop-reply'], ...config }),
      (session) => session.search(Object.keys(config.scenarios ?? spend)[0], { seconds: 1, extent: 'whole' }),
    );

  /** Returns a command that runs the service with an address that no configuration reveals. */
  async function hardCoded(url) {
    const code = `process.env.REDIS_URL = '${url}'; await import(${JSON.stringify(service)});`;
    return [node, await folder.write('start.mjs', code)];
  }

  it('stops a service that connects to a hard-coded address, before any request', () =>
    withOutsideRedis(async ({ url, address, keys }) => {
      await assert.rejects(search({ start: await hardCoded(url), scenarios }), {
        code: 'app-not-connected',
        message: new RegExp(`^The service connected to Redis at ${address}, outside the sandbox`),
      });
      assert.deepEqual(await keys(), []);
    }));

  it('blocks a variable in .env that the source code does not reveal', () =>
    withOutsideRedis(async ({ url, keys }) => {
      await folder.write('.env', `REDIS_URL=${url}`);
      await assert.rejects(search({ start: [node, '--env-file=.env', service], scenarios }), {
        code: 'app-not-connected',
        message: /used REDIS_URL in \.env:1.*was blocked/,
      });
      assert.deepEqual(await keys(), []);
    }));

  itInFullSuite('withholds an inherited variable, and says so', () =>
    withOutsideRedis(async ({ url }) => {
      process.env.REDIS_URL = url;
      const { notes } = await search({}).finally(() => delete process.env.REDIS_URL);
      assert.match(notes.map(({ en }) => en).join('\n'), /were not passed on: REDIS_URL\./);
      assert.ok(!notes.some(({ en }) => en.startsWith('Connections to')));
    }),
  );

  itInFullSuite('names an allowed server in the notes of a pass', () =>
    withOutsideRedis(async ({ url, address }) => {
      const result = await search({ start: await hardCoded(url), outside: [address] });
      assert.ok(!result.search.found);
      assert.ok(result.notes.some(({ en }) => en === `Connections to ${address} received no faults.`));
    }),
  );

  const connect = (address) => [node, '-e', `net.connect(${address.split(':')[1]}, '127.0.0.1')`];
  for (const [who, configOf] of [
    ['The service', (command) => ({ workers: [command] })],
    ['The prepare step', (command) => ({ servers: ['postgres'], prepare: [{ build: command }] })],
    ['The command "check"', (command) => ({ scenarios: { spend: { ...spend.spend, commands: { check: command } } } })],
  ]) {
    itInFullSuite(`stops another program that connects to it (${who})`, () =>
      withOutsideRedis(({ address }) =>
        assert.rejects(search(configOf(connect(address))), { message: new RegExp(`^${who}.* connected to Redis at`) }),
      ),
    );
  }
});
