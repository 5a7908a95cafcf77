/** Break My Service answers in the place of a provider, which is a mock on loopback that must receive nothing. */
import assert from 'node:assert/strict';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { withAppSession } from '../../../src/break-my-service/session/session.ts';
import { acceptProposals } from '../../../src/break-my-service/setup/service-file/accept.ts';
import { editJsonFile } from '../../../src/break-my-service/setup/service-file/edit.ts';
import { readApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { outcomeOf } from '../../../src/common/verdicts/service-searches.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { fixtureOptions, notOverdrawn, variable } from '../../support/app/fixture-service.ts';
import { startMock } from '../../support/app/guarded-program.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const source = readFileSync(join(root, 'test/fixtures/app/providers.mjs'), 'utf8');
const lineOf = (mark) => source.split('\n').findIndex((line) => line.endsWith(`// ${mark}`)) + 1;

describe('Break My Service and outside providers', function () {
  this.timeout(300_000);
  const folder = scratchFolder();
  let mock: Awaited<ReturnType<typeof startMock>>;
  let [address, name] = ['', ''];
  beforeEach(async () => {
    mock = await startMock(folder.path('mock.sock'));
    [address, name] = [`localhost:${mock.port}`, `localhost-${mock.port}`];
    await folder.write('server.mjs', source);
    symlinkSync(join(root, 'node_modules'), folder.path('node_modules'));
  });
  afterEach(() => {
    mock[Symbol.dispose]();
    assert.deepEqual(mock.reached, []);
  });
  after(releaseAll);

  const app = () => readApp(folder.path('.'), 'app.json');
  const edit = (path, value) => editJsonFile(folder.path('app.json'), [{ path, value }]);
  const accept = async () => editJsonFile(folder.path('app.json'), acceptProposals(await app()).edits);

  function describeService(route, faults = ['drop-reply'], { env, times = 1 } = {}) {
    const scenarios = { test: { together: [{ send: `POST /${route}`, times, retry: true }], noRows: notOverdrawn } };
    const config = { start: [process.execPath, 'server.mjs'], env: { PROVIDER: address, ...env }, faults, scenarios };
    return folder.write('app.json', fixtureOptions(folder.path('.'), config).app.json);
  }

  const search = async () =>
    withAppSession({ ...fixtureOptions(folder.path('.'), {}), app: await app() }, (session) =>
      session.search('test', { seconds: 60, extent: 'whole' }),
    );

  const linesOf = ({ search }) => search.verdict.finding.statements.map(({ line }) => line?.line);

  it('finds a double charge over HTTPS, and passes its fix only once the guessed reply is accepted', async () => {
    await describeService('charge');
    const buggy = await search();
    assert.equal(outcomeOf(buggy), 'proposed');
    assert.match(buggy.search.verdict.sentence.en, /at most 1 POST \/charges to localhost-\d+, but 2 took effect/);
    assert.deepEqual(linesOf(buggy), [lineOf('call'), lineOf('call')]);
    const json = { status: 'succeeded', amount: variable('$.amount'), id: `test_${variable('id')}` };
    assert.deepEqual(JSON.parse((await app()).json).services, {
      [name]: { host: address, routes: { 'POST /charges': { proposed: true, idempotencyKey: true, json } } },
    });
    await edit(['env', 'FIXED'], '1');
    const guessed = await search();
    assert.equal(outcomeOf(guessed), 'unknown');
    assert.match(guessed.search.untriedSituations[0].en, /guessed the reply to POST \/charges/);
    await accept();
    assert.equal(outcomeOf(await search()), 'holds');
  });

  itInFullSuite('honors an order number in the field that the user names', async () => {
    await describeService('numbered');
    assert.match((await search()).search.verdict.diagnosis.advice.en, /set "idempotencyKey"/);
    await edit(['services', name, 'routes', 'POST /charges', 'idempotencyKey'], '$.biz_content.out_trade_no');
    await accept();
    assert.equal(outcomeOf(await search()), 'holds');
  });

  itInFullSuite('shows a rejected reply with its line, and still limits the call after it is corrected', async () => {
    await describeService('nested');
    const message = new RegExp(`server\\.mjs:${lineOf('nested')} .*guessed reply to POST /charges.*"amount":"5"`, 's');
    await assert.rejects(search(), { code: 'bad-app-file', message });
    await edit(['services', name, 'routes', 'POST /charges'], { json: { data: { amount: 1 } } });
    assert.equal(outcomeOf(await search()), 'proposed');
  });

  itInFullSuite('limits a call that only a fault causes, and keeps the key in its path out of the file', async () => {
    await describeService('refund');
    const first = await search();
    assert.match(first.search.untriedSituations.at(-1).en, /a limit was added/);
    await accept();
    const second = await search();
    assert.match(second.search.verdict.sentence.en, /at most 1 POST \/key\/:id\/refunds .* but 2 took effect/);
    assert.doesNotMatch(JSON.stringify([first, second, (await app()).json]), /madeupsecretword/);
  });

  itInFullSuite('says that it cannot sign a reply', async () => {
    await describeService('signed');
    const message = new RegExp(`server\\.mjs:${lineOf('signed')} .*seems to verify the reply.*cannot sign`, 's');
    await assert.rejects(search(), { message });
  });

  itInFullSuite('counts mail, and injects faults into SMTP', async () => {
    await describeService('mail');
    const buggy = await search();
    assert.match(buggy.search.verdict.diagnosis.advice.en, /SMTP has no idempotency key/);
    assert.deepEqual(linesOf(buggy), [lineOf('mail'), lineOf('mail')]);
    await accept();
    await edit(['scenarios', 'test', 'calls', 'sent'], 'exactly one SEND /mail containing 已确认');
    await edit(['env', 'FIXED'], '1');
    await edit(['faults'], ['unavailable']);
    assert.match((await search()).search.verdict.sentence.en, /"sent" was violated/);
    await edit(['scenarios', 'test', 'calls', 'sent'], 'at most one SEND /mail containing 已确认');
    await edit(['faults'], ['unavailable', 'drop-reply', 'drop-request']);
    assert.equal(outcomeOf(await search()), 'holds');
  });

  itInFullSuite('counts mail that is sent after the response, on an unusual port', async () => {
    await describeService('later', ['pause'], { times: 2 });
    assert.match((await search()).search.verdict.sentence.en, /at most 1 SEND \/mail .* but 2 took effect/);
  });

  itInFullSuite('does not count a slow background mail in the next run', async () => {
    await describeService('slow', ['pause', 'drop-request'], { times: 2 });
    assert.equal(outcomeOf(await search()), 'holds');
  });

  itInFullSuite('asks about a charge that a repeated request simply makes again', async () => {
    await describeService('naive', ['pause'], { times: 2 });
    assert.match((await search()).search.verdict.sentence.en, /a repeated request does not repeat POST \/charges/);
  });

  itInFullSuite('limits a charge that is made with GET, but not a lookup', async () => {
    await describeService('byGet');
    assert.equal(outcomeOf(await search()), 'proposed');
    const { calls } = (await app()).config.scenarios.test.proposed;
    assert.deepEqual(Object.values(calls), [`at most 1 GET /doPay to ${name}`]);
  });

  const obstacles = { pinned: 'rejected the certificate', http2: 'only HTTP/2', mysql: 'neither HTTP/1.1 nor SMTP' };
  for (const [route, reason] of Object.entries(obstacles))
    itInFullSuite(`says why it cannot answer, even if the service hides the failure: ${route}`, async () => {
      await describeService(route);
      const message = new RegExp(`${address} \\(.*server\\.mjs:${lineOf(route)}\\).*${reason}.*"outside"`, 's');
      await assert.rejects(search(), { code: 'app-blocked', message });
      assert.doesNotMatch((await app()).json, /"services"/);
    });

  itInFullSuite('injects faults into the calls of a service to itself', async () => {
    await describeService('order', ['drop-reply', 'crash', 'slow-callee'], { env: { SELF: variable('self.url') } });
    await edit(['scenarios', 'test', 'together', 0, 'retry'], false);
    const buggy = await search();
    assert.equal(outcomeOf(buggy), 'violated');
    assert.ok(linesOf(buggy).includes(lineOf('call')), JSON.stringify(buggy.search.verdict.finding));
    await edit(['env', 'FIXED'], '1');
    assert.equal(outcomeOf(await search()), 'holds');
  });
});
