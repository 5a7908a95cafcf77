import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as v from 'valibot';
import { root } from '../../../../scripts/setup/project-paths.ts';
import { runSqlFile } from '../../../../src/break-my-service/deploy/data/prepare.ts';
import { isNamedIn } from '../../../../src/break-my-service/search/serial-differences.ts';
import { environmentProblems } from '../../../../src/break-my-service/setup/service-file/consistency.ts';
import { parseApp, suggestRoot } from '../../../../src/break-my-service/setup/service-file/read.ts';
import { asWritten } from '../../../../src/break-my-service/setup/service-file/resolve.ts';
import { errorReport } from '../../../../src/common/protocol/ipc-responses.ts';
import { errorOf, reportOf } from '../../../../src/common/text/errors.ts';
import { variable } from '../../../support/app/fixture-service.ts';
import { findFiles } from '../../../support/import-graph.ts';

const together = [{ send: 'GET /' }];
const parse = (fields = {}, file = 'app.json') => {
  const whole = { start: 'node "my app.js"', servers: ['postgres'], scenarios: { one: { together } }, ...fields };
  return parseApp('/shop', { file, json: JSON.stringify(whole, null, 2) });
};
const scenario = (fields, top = {}) =>
  parse({ ...top, scenarios: { one: { together, ...fields } } }).config.scenarios.one;
const assertHas = (actual, expected) => assert.deepEqual(actual, { ...actual, ...expected });

describe('a resolved service file', () => {
  it('has the documented defaults, and knows which fields were written', () => {
    const { config } = parse();
    assertHas(config, { settle: 1000, startTimeout: 120_000, requestTimeout: 15_000, requestTimeoutLabel: '15s' });
    assertHas(config, { spare: true, redisPassword: true, allPauses: false, workers: [], ready: [], services: {} });
    assert.deepEqual(
      [config.written.has('settle'), parse({ settle: '1s' }).config.written.has('settle')],
      [false, true],
    );
  });

  it('has milliseconds and lists', () => {
    const { config } = parse({ requestTimeout: '1.5 min', skipTime: ['2h'], ready: 'GET /up', failOn: ['warnings'] });
    assertHas(config, { requestTimeout: 90_000, requestTimeoutLabel: '1.5 min', skipTime: [7_200_000] });
    assertHas(config, { start: ['node', 'my app.js'], ready: ['GET /up'] });
    assert.ok(config.failOn.includes('5xx'));
  });

  it('gives a named service the inherited settings, but only its own servers', () => {
    const { stock, bank } = parse({
      env: { A: 1, B: variable('redis.url') },
      services: {
        stock: { start: 'node', root: 'stock', env: { A: 2 }, database: 'stock', reset: 'POST /reset' },
        bank: { routes: { 'POST /pay': {} }, gatewayTimeout: '2s' },
      },
    }).config.services;
    assertHas(stock, { root: resolve('/shop/stock'), env: { A: 2, B: variable('redis.url') }, servers: ['postgres'] });
    assertHas(stock, { reset: { send: 'POST /reset' }, gatewayTimeout: undefined });
    assert.deepEqual([bank.routes['POST /pay'].status, bank.gatewayTimeout], [200, 2000]);
  });

  it("limits a service's faults by those of the scenario, but not by the top-level ones", () => {
    const inherited = scenario({}, { faults: ['pause'] });
    assert.deepEqual([inherited.faults, inherited.allowedFaults.includes('duplicate')], [['pause'], true]);
    assertHas(scenario({ faults: ['crash'] }, { faults: ['pause'] }), { faults: ['crash'], allowedFaults: ['crash'] });
  });

  it('writes invariants back in their short form', () => {
    const proposed = { noRows: { a: 'SELECT 1', b: { query: 'SELECT 2', server: 'mysql' } } };
    const one = scenario({ proposed });
    assert.deepEqual([one.proposed.noRows.a, one.canFailBuild], [{ query: 'SELECT 1' }, false]);
    assert.deepEqual(asWritten(one.proposed), proposed);
  });

  it('does not mistake its own field names and defaults for tables that an invariant reads', () => {
    const one = scenario({ noRows: { a: 'SELECT * FROM job' } });
    const named = ['job', 'calls', 'query', 'request'].filter((name) =>
      isNamedIn(one, { statement: { subjects: [name] } }),
    );
    assert.deepEqual(named, ['job']);
  });

  it('reports an unset variable at the request that uses it, after a repeated request', () => {
    const requests = [{ send: 'GET /', times: 2 }, { send: `GET /${variable('env:DLAB_TEST_UNSET')}` }];
    const [[path]] = environmentProblems(parse({ scenarios: { one: { together: requests } } }));
    assert.deepEqual(path, ['scenarios', 'one', 'together', 1, 'send']);
  });

  it('is the only form that the later phases use', () => {
    const raw =
      /\b(?:parseDuration|splitCommand|writtenFile)\b|import (?!\{ defaultAppFile \})[^;]*service-file\/(?:services|[\w-]*schema[\w-]*)\.ts/;
    const users = findFiles('src/**/*.ts').filter((file) => {
      const code = readFileSync(join(root, file), 'utf8');
      return code.includes('service-file/') && !file.includes('/setup/') && raw.test(code);
    });
    assert.deepEqual(users, []);
  });
});

describe('an error in a service file', () => {
  it('keeps its position and its cause as data when another process reports it', async () => {
    const app = parse({ prepare: [{ sql: 'missing.sql' }] }, 'api/app.json');
    const data = new Map([['postgres', { in: () => ({ openScript: () => ({ close() {} }) }) }]]);
    const sandbox = { app, data, endpoints: new Map(), services: [], signal: new AbortController().signal };
    const error = await runSqlFile(sandbox, app.config.prepare[0], ['prepare', 0]).then(assert.fail, (one) => one);
    const reworded = { ...reportOf(error), text: { en: '', 'zh-cn': '' } };
    const report = reportOf(errorOf(v.parse(errorReport, JSON.parse(JSON.stringify(reworded)))));
    assert.deepEqual(report.facts.position, { file: 'api/app.json', line: error.line, column: 5 });
    assert.equal(suggestRoot(app, report)?.value, '.');
    assert.equal(suggestRoot(app, { ...reportOf(error), facts: undefined }), undefined);
  });
});
