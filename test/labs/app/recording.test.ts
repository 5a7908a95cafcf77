/** `dlab record` turns one use of a service into scenarios, and `dlab break` runs them in CI. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, symlinkSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { editJsonFile } from '../../../src/break-my-service/setup/service-file/edit.ts';
import { toPlainJson } from '../../../src/break-my-service/setup/service-file/json-file.ts';
import { variable } from '../../support/app/fixture-service.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { junitCases } from '../../support/junit.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const fixture = (name) => join(root, 'test/fixtures/app', name);
const source = readFileSync(fixture('recorded.mjs'), 'utf8');
const lineOf = (mark) => `server.mjs:${source.split('\n').findIndex((line) => line.endsWith(`// ${mark}`)) + 1}`;
const client = (...flows) => ['--', process.execPath, fixture('recorded-client.mjs'), ...flows];

describe('dlab record', function () {
  this.timeout(900_000);
  const folder = scratchFolder();
  const read = (name) => readFileSync(folder.path(name), 'utf8');
  const file = () => JSON.parse(toPlainJson({ file: '', json: read('app.json') }).json);
  const edit = (path, value) => editJsonFile(folder.path('app.json'), [{ path, value }]);

  async function describeService(env = {}) {
    await folder.write('server.mjs', source);
    await folder.write('schema.sql', readFileSync(fixture('recorded.sql'), 'utf8'));
    symlinkSync(join(root, 'node_modules'), folder.path('node_modules'));
    const config = {
      start: [process.execPath, 'server.mjs'],
      servers: ['postgres', 'redis'],
      env,
      prepare: [{ sql: 'schema.sql' }],
    };
    await folder.write('app.json', JSON.stringify(config, null, 2));
  }

  function start(command, ...args) {
    const all = [
      join(root, 'bin/dlab.mjs'),
      command,
      '--app',
      'app.json',
      '--runtime',
      'processes',
      '--locale',
      'en',
      ...args,
    ];
    const child = spawn(process.execPath, all, { cwd: folder.path('.') });
    const output = { out: '', err: '' };
    child.stdout.on('data', (chunk) => (output.out += chunk));
    child.stderr.on('data', (chunk) => (output.err += chunk));
    const lines = () => output.out.split('\n').flatMap((line) => (line.startsWith('{') ? JSON.parse(line) : []));
    return { child, output, ended: once(child, 'close').then(([code]) => ({ code, ...output, lines: lines() })) };
  }
  const dlab = (...args) => start(...args).ended;
  const resultsOf = ({ endpoints }) => Object.fromEntries(endpoints.map(({ name, result }) => [name, result]));

  it('finds the races of one use, and lets CI tolerate them until they are fixed', async () => {
    await describeService();
    await edit(['faults'], ['drop-reply']);
    const { code, err, lines } = await dlab(
      'record',
      '--json',
      '--html',
      'report.html',
      ...client('orders', 'coupons', 'gifts', 'refunds'),
    );
    assert.equal(code, 1, err);
    const report = lines.at(-1);
    assert.deepEqual(
      report.findings.map(({ damage, source, scenarios }) => [damage, source, scenarios]),
      [
        ['amounts', lineOf('gift'), ['POST /gifts by two users']],
        ['rows', lineOf('coupon'), ['POST /coupons twice at its limit']],
        ['values', lineOf('cancel'), ['POST /orders/*/pay with POST /orders/*/cancel']],
      ],
    );
    assert.deepEqual(resultsOf(report), {
      'POST /orders/*/pay': 'failed',
      'POST /orders/*/cancel': 'failed',
      'POST /coupons': 'failed',
      'POST /gifts': 'failed',
      'POST /refunds': 'untested',
      'POST /register': 'passed',
      'GET /products/*': 'passed',
      'POST /orders': 'passed',
    });
    const faultOf = (name) => JSON.stringify(lines.find(({ scenario }) => scenario === name).diagnosis);
    assert.match(faultOf('POST /coupons twice at its limit'), /needs two instances/);
    assert.doesNotMatch(faultOf('POST /gifts by two users'), /needs two instances/);
    const { users, scenarios } = file();
    assert.deepEqual(scenarios['POST /coupons twice at its limit'].before, ['ann: POST /coupons (2 times)']);
    assert.deepEqual(users.ann.headers, { Authorization: `Bearer ${variable('ann_token')}` });
    assert.equal(users.ann.steps['POST /orders/*/pay'].send, `POST /orders/${variable('ann_orderId')}/pay`);
    for (const written of [read('app.json'), read('report.html'), JSON.stringify(lines)])
      assert.doesNotMatch(written, /Pa55word/);
    assert.match(read('report.html'), /POST \/refunds/);

    assert.equal((await dlab('break', '--mark-known')).code, 0);
    const known = await dlab('break', '--replay', '--shard', '1/2', '--junit', 'junit.xml');
    assert.equal(known.code, 0, known.out);
    assert.deepEqual(
      junitCases(read('junit.xml')).map(({ status }) => status),
      ['skipped', 'skipped'],
    );
    await edit(['env', 'FIXED'], '1');
    const fixed = await dlab('break', '--replay', '--shard', '2/2');
    assert.equal(fixed.code, 1);
    assert.match(fixed.out, /This known failure now passes/);
  });

  itInFullSuite('passes a correct service under every fault, with its sessions in Redis', async () => {
    await describeService({ FIXED: '1' });
    const { code, out, err } = await dlab('record', ...client('orders', 'coupons', 'gifts', 'notes'));
    assert.equal(code, 0, out + err);
    assert.match(out, /0 findings\. 8 endpoints: 0 failed, 0 not tested, 8 passed\./);
    assert.ok(out.lastIndexOf(' twice\n') < out.indexOf(' under faults\n'));
  });

  itInFullSuite(
    'logs in on each instance if sessions are in memory, and links the cookie and the CSRF token',
    async () => {
      await describeService({ SESSIONS: 'memory' });
      assert.equal((await dlab('record', '--no-search', ...client('gifts'))).code, 0);
      const { code, lines } = await dlab('break', '--json', '--scenario', 'POST /gifts by two users');
      assert.deepEqual([code, lines[0].found], [1, true]);
      assert.deepEqual(file().users.ann.headers, { Cookie: `sid=${variable('ann_sid')}` });
    },
  );

  itInFullSuite('adds to an edited file, and sends each scenario once in a dry run', async () => {
    await describeService();
    const empty = await dlab('break');
    assert.deepEqual([empty.code, /has no scenarios.*\n.*dlab record/.test(empty.err)], [2, true]);
    await dlab('record', '--no-search', ...client('coupons'));
    await edit(['scenarios', 'POST /coupons twice', 'responses'], { mine: 'no 5xx' });
    await edit(['users', 'ann', 'headers', 'X-Mine'], 'kept');
    await folder.write('app.json', read('app.json').replace('"users"', '// A comment.\n  "users"'));
    const edited = file();
    const { lines } = await dlab('record', '--no-search', '--json', ...client('coupons', 'gifts'));
    assert.deepEqual(
      lines.at(-1).added.filter((name) => !name.includes('/gifts')),
      [],
    );
    const { users, scenarios } = file();
    assert.deepEqual(Object.keys(users), [...Object.keys(edited.users), 'bob']);
    assert.deepEqual({ ...users.ann, steps: {} }, { ...edited.users.ann, steps: {} });
    assert.deepEqual({ ...scenarios, ...edited.scenarios }, scenarios);
    assert.match(read('app.json'), /A comment/);

    const dry = await dlab('break', '--dry-run', '--json');
    assert.equal(dry.code, 0, dry.err);
    assert.deepEqual(
      dry.lines.map(({ scenario }) => scenario),
      Object.keys(scenarios),
    );
    await edit(['users', 'ann', 'login', 0, 'send'], 'POST /missing');
    const broken = await dlab('break', '--dry-run', '--scenario', 'POST /gifts twice');
    const line = read('app.json')
      .split('\n')
      .findIndex((one) => one.includes('/missing'));
    assert.equal(broken.code, 2);
    assert.match(broken.err, new RegExp(`app.json:(${line}|${line + 1}):\\d+: POST /missing failed`));
  });

  itInFullSuite('records until Enter, suggests a second user, and answers only under a local name', async () => {
    await describeService();
    const { child, output, ended } = start('record', '--no-search');
    while (!output.out.includes('http://')) await once(child.stdout, 'data');
    const [url] = /http:\S+/.exec(output.out);
    const [foreign] = await once(get(`${url}/products/1`, { headers: { Host: 'rebound.example' } }), 'response');
    assert.equal(foreign.resume().statusCode, 403);
    await fetch(`${url}/products/1`);
    while (!output.err.includes('second user')) await once(child.stderr, 'data');
    child.stdin.write('\n');
    const { code, out, err } = await ended;
    assert.equal(code, 0, err);
    assert.match(err, /200 +GET \/products\/\* UPDATE product/);
    assert.match(out, /Recorded 1 request, 1 write endpoint, 0 users\.\nAdded 2 scenarios/);
  });

  itInFullSuite('leaves the file alone if nothing was recorded', async () => {
    await describeService();
    const before = read('app.json');
    const { code, err } = await dlab('record', '--', process.execPath, '-e', '0');
    assert.notEqual(code, 0);
    assert.match(err, /received no request/);
    assert.equal(read('app.json'), before);
  });
});
