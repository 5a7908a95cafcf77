import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { remedies } from '../../../src/break-my-service/report/remedies.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { listenOnLoopback } from '../../../src/servers/network/listen.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixture = join(import.meta.dirname, '../../fixtures/app/mistakes');
const start = [process.execPath, `${fixture}.mjs`];
const posts = (route, ...bodies) => bodies.map((json) => ({ send: `POST /${route}`, json, retry: true }));
const oneCoupon = { once: 'SELECT count(*) FROM coupon HAVING count(*) > 1' };
const memberWith = (condition) => ({ member: `SELECT id FROM member WHERE ${condition}` });
const counted = memberWith(`points <> ${variable('count.200')}`);
const overwrite = /^check SELECT \* FROM member.*\nmissed UPDATE member.*\nwrite UPDATE member.*$/;
const redeemed =
  /^check SELECT \* FROM card WHERE code.*\nmissed UPDATE card.*\nwrite UPDATE member.*\nwrite UPDATE card.*$/;

describe('the statements and the suggestion of a finding', function () {
  this.timeout(600_000);
  const folder = scratchFolder();
  after(releaseAll);

  /** Each case has a scenario, the expected statements, the remedy, and any further assertions. */
  function assertFindings(cases, config = {}) {
    const options = fixtureOptions(folder.path('.'), {
      start,
      ready: undefined,
      servers: ['mariadb', 'redis'],
      prepare: [{ sql: `${fixture}.sql` }],
      faults: ['pause'],
      scenarios: Object.fromEntries(cases.map(([scenario], i) => [`case ${i}`, scenario])),
      ...config,
    });
    return withAppSession(options, async (session) => {
      for (const [i, [, statements, remedy, check]] of cases.entries()) {
        const { verdict } = (await session.search(`case ${i}`, { seconds: 1, extent: 'whole', seed: 1 })).search;
        assert.match(verdict.finding.statements.map(({ role, text }) => `${role} ${text}`).join('\n'), statements);
        assert.deepEqual([verdict.diagnosis.advice, verdict.finding.lesson], [remedy?.advice, remedy?.lesson]);
        assert.doesNotMatch(JSON.stringify(verdict), /stored-hash/);
        await check?.(verdict);
      }
    });
  }

  it('name the raced check and its caller, and not a read before or after it', () =>
    assertFindings([
      [
        { together: posts('coupon', { locks: true }, { locks: true }), noRows: oneCoupon },
        /^snapshot .* address\ncheck SELECT id FROM coupon WHERE member = 1\nmissed INSERT INTO coupon.*\nwrite INSERT INTO coupon.*$/,
        remedies.lateLock,
        async ({ line }) =>
          assert.match((await readFile(line.file, 'utf8')).split('\n')[line.line - 1], /await couponsOf/),
      ],
      [{ together: posts('redeem', {}, {}), noRows: memberWith('points > 1') }, redeemed, remedies.staleCheck],
    ]));

  itInFullSuite('locate a race by moving the pause', () =>
    assertFindings([
      [
        {
          together: posts('redeem', { inTransaction: true }, { inTransaction: true }),
          noRows: memberWith('points > 1'),
        },
        /^snapshot SELECT \* FROM member.*\ncheck SELECT \* FROM card WHERE code/,
        remedies.staleCheck,
      ],
      [
        { together: posts('spend', {}, {}), noRows: oneCoupon },
        /^check SELECT.*\nmissed UPDATE member SET points = -1,.*\nwrite UPDATE member SET points = 0,/,
        remedies.wholeRow,
      ],
      [
        {
          together: posts('activate', { id: 1 }, { id: 2 }),
          noRows: { one: 'SELECT 1 FROM card HAVING sum(spent) > 1' },
        },
        /^check SELECT id FROM card WHERE spent = 1\nmissed UPDATE card/,
        remedies.writeSkew,
      ],
      [
        { together: [{ send: 'POST /register', json: {}, times: 2 }], responses: { handled: 'no 5xx' } },
        /^check SELECT id FROM coupon.*\nmissed INSERT.*\nfailed INSERT/,
        remedies.duplicateKey,
      ],
      [
        { together: posts('move', {}, { reports: true }), noRows: memberWith('points <> 0') },
        /^check SELECT id FROM card WHERE spent = 0\nmissed INSERT INTO card.*\nwrite UPDATE member/,
        undefined,
      ],
    ]),
  );

  itInFullSuite('recognize a mark that makes the retry skip its work', () =>
    assertFindings([
      [
        {
          together: posts('hook', {}),
          noRows: { handled: `SELECT 1 FROM coupon HAVING count(*) < ${variable('count.200')}` },
          faults: ['drop-reply'],
        },
        /^applied SET seen.*\nmissing INSERT INTO coupon.*\nretried SET seen/,
        remedies.earlyMark,
      ],
    ]),
  );

  itInFullSuite('tell the kinds of race apart', () =>
    assertFindings([
      [
        { together: posts('coupon', {}, {}), noRows: oneCoupon },
        /check SELECT id FROM coupon.*\nmissed INSERT INTO coupon/,
        remedies.insertRace,
      ],
      [
        { together: posts('procedure', {}, {}), noRows: oneCoupon },
        /^check SISMEMBER winners 1\nmissed SADD winners 1\nwrite CALL grant_coupon\(1\)/,
        remedies.redis,
        ({ diagnosis }) => assert.match(diagnosis.reaction.en, /resumed, sent CALL grant_coupon/),
      ],
      [
        { together: posts('ticket', {}, {}), noRows: oneCoupon },
        /^check GET used\nmissed SET used 1\nwrite CALL/,
        undefined,
      ],
      [{ together: posts('save', { earns: 1 }, { earns: 1 }), noRows: counted }, overwrite, remedies.lostUpdate],
      [
        { together: posts('save', { name: 'new' }, { bio: 'new' }), noRows: memberWith('name <> bio') },
        overwrite,
        remedies.wholeRow,
      ],
      [{ together: posts('redacted', {}, {}), noRows: counted }, overwrite, undefined],
      [{ together: posts('versioned', {}, {}), noRows: counted }, overwrite, remedies.unchangedVersion],
      [
        { together: posts('unchecked', {}, {}), noRows: oneCoupon },
        /\nwrite UPDATE.*\nwrite INSERT/,
        remedies.ignoredResult,
      ],
      [
        { together: posts('blind', { name: 'a' }, { name: 'b' }), noRows: memberWith('name <> bio') },
        /^conflict UPDATE member SET bio.*\nwrite UPDATE member SET bio/,
        undefined,
      ],
      [
        { together: posts('cache', {}, { name: 'new' }), after: [{ redis: 'GET name', expect: { $: ['new', null] } }] },
        /^check SELECT.*\nmissed UPDATE.*\nwrite SET name old$/,
        remedies.staleCopy,
      ],
    ]),
  );

  itInFullSuite('tell a lost job from one that started early', () => {
    const noRows = { done: 'SELECT id FROM coupon WHERE member = 0' };
    return assertFindings(
      [
        [
          { together: posts('early', {}), noRows },
          /^published RPUSH.*\ncheck UPDATE.*\nmissed INSERT/,
          remedies.earlyJob,
        ],
        [
          { together: posts('enqueue', {}), noRows, faults: ['drop-reply'] },
          /^applied INSERT.*\nmissing RPUSH jobs 1$/,
          remedies.lostJob,
        ],
      ],
      { workers: [{ start: [...start, 'worker'], instances: 1 }] },
    );
  });

  itInFullSuite('recognize a repeated call to another service', async () => {
    const calls = [];
    const server = createServer(({ method, url }, response) => {
      if (method === 'POST') calls.push(url);
      response.writeHead(calls.filter((one) => one === url).length > 1 ? 409 : 200).end();
    });
    const address = `127.0.0.1:${await listenOnLoopback(server)}`;
    const provider = `http://${address}/${variable('run')}`;
    const commands = { once: [process.execPath, '-e', `fetch('${provider}').then(({ ok }) => assert(ok))`] };
    await assertFindings(
      [
        [
          { together: posts('charge', { provider }), commands, faults: ['crash'] },
          /^fault INSERT.*\nretried INSERT/,
          remedies.outsideEffect,
        ],
      ],
      { outside: [address] },
    ).finally(() => server.close());
  });
});
