import assert from 'node:assert/strict';
import { join } from 'node:path';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, notOverdrawn, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const start = [process.execPath, join(import.meta.dirname, '../../fixtures/app/hides-errors.mjs')];
const post = (json) => ({ send: 'POST /', json });
const twice = (json) => ({ together: [{ ...post(json), times: 2 }], responses: { once: 'at most one 200' } });
const once = (json) => ({ together: [post(json)], noRows: notOverdrawn });
const limits = { seconds: 1, extent: 'whole' };

describe('the setup errors of Break My Service', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  after(releaseAll);

  const session = (config, use) =>
    withAppSession(fixtureOptions(folder.path('.'), { start, ready: undefined, faults: ['pause'], ...config }), use);
  const search = (config) => session(config, (one) => one.search('claim', limits));
  const redis = { servers: ['redis'], prepare: [], scenarios: { claim: twice({}) } };
  const namesOption = /Redis returned an error: NOAUTH .*"redisPassword": false/;

  it('name the option that turns off the Redis password, with which the race is found', async () => {
    await assert.rejects(search(redis), namesOption);
    assert.ok((await search({ ...redis, redisPassword: false })).search.found);
  });

  itInFullSuite('name it at startup, in a migration, and when the service tolerates the error', async () => {
    const env = { AT_STARTUP: '["GET", "a"]' };
    await assert.rejects(search({ ...redis, env }), namesOption);
    await assert.rejects(search({ ...redis, env, prepare: [{ run: start }] }), namesOption);
    const claim = { ...twice({ command: 'UPDATE account SET balance = 1' }), responses: {}, noRows: notOverdrawn };
    const { notes } = await search({ servers: ['postgres', 'redis'], scenarios: { claim } });
    assert.match(notes.map(({ en }) => en).join(), namesOption);
  });

  itInFullSuite('name it when the service responds with 200', () => {
    const claim = { together: [post({ onError: 200 })], proposed: {} };
    return assert.rejects(search({ ...redis, scenarios: { claim } }), namesOption);
  });

  itInFullSuite('lets scripts use Redis without a password too', async () => {
    const script = `new (require(process.argv[1]))(process.env.REDIS_URL).set('claimed', 1).then(() => process.exit())`;
    const before = [
      { run: [process.execPath, '-e', script, join(import.meta.dirname, '../../../node_modules/ioredis')] },
      { redis: 'DEL claimed', expect: { $: 1 } },
    ];
    const env = { REDIS_URL: `redis://${variable('redis.hosts')}` };
    const result = await search({
      ...redis,
      env,
      redisPassword: false,
      scenarios: { claim: { before, ...twice({}) } },
    });
    assert.ok(result.search.found);
  });

  itInFullSuite('quote an error of Redis', () => {
    const claim = { before: [{ redis: 'LPUSH claimed a' }], ...twice({}) };
    return assert.rejects(
      search({ ...redis, redisPassword: false, scenarios: { claim } }),
      /WRONGTYPE .* value\. Check/,
    );
  });

  for (const kind of ['postgres', 'mariadb']) {
    const column = 'loyalty_points_that_the_member_has_earned_this_year';
    const command = `UPDATE account SET ${column} = 1`;

    itInFullSuite(`quote the whole error of ${kind}, however the service hides it`, () => {
      const scenarios = {
        'a 500': twice({ command }),
        'a 400': twice({ command, onError: 400 }),
        'a 200': once({ command, onError: 200 }),
        'a step': { before: [post({ command })], ...twice({ command: 'SELECT 1' }) },
        'a saved value': { before: [{ ...post({ command, onError: 200 }), save: { a: '$.a' } }], ...twice({}) },
        'unnoticed in a step': { before: [post({ command, onError: 200 })], ...once({ command: 'SELECT 1' }) },
        'unnoticed in the background': once({ command: 'SELECT 1', later: command }),
        // This scenario is last, because it adds an "outcome" rule.
        'a 200, with proposals': { together: [post({ command, onError: 200 })], proposed: {} },
      };
      return session({ servers: [kind], scenarios }, async (one) => {
        for (const name of Object.keys(scenarios)) {
          const { message } = await one.search(name, limits).catch((error) => error);
          assert.match(
            message ?? '',
            new RegExp(`returned an error: .*${column}.*Update the schema`),
            `${name}: ${message}`,
          );
          if (!name.startsWith('unnoticed')) assert.doesNotMatch(message, /credentials/, name);
        }
      });
    });

    itInFullSuite(`quote a login that ${kind} refuses`, async () => {
      const own = (part) => variable(`${kind}.${part}`);
      const scheme = kind === 'postgres' ? kind : 'mysql';
      for (const [DATABASE_URL, message] of [
        [`${scheme}://${own('user')}:${own('password')}@${own('hosts')}/shop`, /error: .*shop.*Create that database/],
        [`${scheme}://${own('user')}:madeup987@${own('hosts')}/${own('database')}`, /error: .*the sandbox's account/],
      ])
        await assert.rejects(
          search({ servers: [kind], env: { DATABASE_URL }, scenarios: { claim: twice({ command }) } }),
          message,
        );
    });
  }
});
