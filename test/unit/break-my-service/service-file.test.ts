import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import fc from 'fast-check';
import { AppFileError } from '../../../src/break-my-service/setup/service-file/app-file-error.ts';
import { toPlainJson } from '../../../src/break-my-service/setup/service-file/json-file.ts';
import { parseApp, readApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { listTests, readTest, saveTest } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import {
  parseCondition,
  parseDuration,
  shellSyntaxIn,
  splitCommand,
  valueAt,
} from '../../../src/break-my-service/setup/service-file/syntax.ts';
import { expand, expandJson, variablesIn } from '../../../src/break-my-service/setup/service-file/variables.ts';
import { variable } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const example = `{
  "start": "node server.js",
  "env": { "PORT": "\${port}", "DATABASE_URL": "\${postgres.url}", "REDIS_URL": "\${redis.url}" },
  "ready": "GET /health",
  "prepare": [{ "run": "npm run migrate" }, { "sql": "seed.sql" }],
  "scenarios": {
    "one coupon, two buyers": {
      "before": [{ "send": "POST /login", "json": { "user": "ann" }, "save": { "token": "$.token" } }],
      "together": [
        { "send": "POST /redeem", "headers": { "Authorization": "Bearer \${token}" }, "retry": true },
        { "send": "POST /redeem", "json": { "guest": "bob" }, "mayRefuse": [409] }
      ],
      "noRows": { "used once": "SELECT code FROM redemption GROUP BY code HAVING count(*) > 1" }
    }
  },
  "ignore": ["audit_log"],
  "settle": "2s",
  "skipTime": ["61s", "25h"]
}`;

const parse = (json) => parseApp('/shop', { file: 'app.json', json });
const check = (...args) => fc.assert(fc.property(...args), { seed: 50 });

describe('a service file', () => {
  const folder = scratchFolder();

  it('starts the servers that it refers to', () => {
    assert.deepEqual(parse(example).servers, ['redis', 'postgres']);
    assert.deepEqual(parse(example.replace('postgres.url', 'mariadb.jdbcUrl')).servers, ['redis', 'mariadb']);
  });

  it('can have comments, trailing commas, CRLF and a byte-order mark', async () => {
    const edited = `\ufeff// 商店\n${example.replace('"25h"]', '"25h",], /* end */')}`.replaceAll('\n', '\r\n');
    for (const encoding of ['utf8', 'utf16le']) {
      await folder.write('app.json', Buffer.from(edited, encoding));
      assert.deepEqual(
        (await readApp(folder.path('.'), 'app.json')).config,
        parseApp(folder.path('.'), { file: 'app.json', json: example }).config,
      );
    }
  });

  for (const [from, to, line, message] of [
    ['"start"', '"strat"', 2, /"strat" is not a recognized field/],
    ['node server.js', 'npm ci && npm start', 2, /contains &&.*without a shell/],
    ['node server.js', 'DEBUG=1 node server.js', 2, /contains DEBUG=/],
    [variable('postgres.url'), 'postgres://app:secret@db.invalid/shop', 3, /does not connect through the sandbox/],
    ['redis.url', 'redis.uri', 3, /redis\.uri} is not defined.*redis\.url/],
    ['GET /health', 'GET http://shop.invalid/', 4, /a method and a path/],
    ['"seed.sql"', '1', 5, /"prepare\.1\.sql" must be a string/],
    ['"run":', '"exec":', 5, /"prepare\.0\.exec" is not a recognized field/],
    ['$.token', 'token', 8, /a selector/],
    ['"save"', '"safe"', 8, /before\.0\.safe" is not a recognized field/],
    ['{token}', '{tokn}', 10, /tokn} is not defined.*{token}/],
    ['"retry": true', '"retry": "yes"', 10, /true or false/],
    ['"mayRefuse": [409]', '"body": ""', 11, /only one of/],
    ['"noRows"', '"responses"', 13, /"at most one 200"/],
    [
      '"scenarios": {',
      '"scenarios": { "one coupon, two buyers": { "together": [{ "send": "GET /" }] },',
      7,
      /defined twice/,
    ],
    ['"noRows": {', '"noRows": { "used once": "SELECT 1",', 13, /"used once" is defined twice/],
    ['"ignore"', '"outcome": { "success": { "code": 0 } }, "ignore"', 16, /"code" is not a selector.*\$\.code/],
    ['"2s"', '"2"', 17, /a duration/],
    ['"2s",', '"2s"', 18, /invalid JSON/],
  ]) {
    it(`reports ${to} at its line`, () => {
      assert.throws(() => parse(example.replace(from, () => to)), { code: 'bad-app-file', line, message });
    });
  }

  it('accepts or locates any edit', () =>
    check(fc.nat(example.length), fc.nat(20), fc.oneof(fc.string(), fc.json()), (at, length, inserted) => {
      try {
        assert.ok(parse(example.slice(0, at) + inserted + example.slice(at + length)).servers.length > 0);
      } catch (error) {
        assert.ok(error instanceof AppFileError, error);
      }
    }));

  it('never mistakes the content of a string for a comment', () =>
    check(fc.array(fc.string({ unit: fc.constantFrom(...'/*",]\\ a') })), (value) => {
      assert.deepEqual(JSON.parse(toPlainJson({ file: '', json: `/* " */${JSON.stringify(value)}// ]` }).json), value);
    }));

  it('splits quoted arguments back into the original words', () =>
    check(fc.array(fc.string({ unit: fc.constantFrom(..."a\\ |&$'中") })), (words) => {
      const command = ['run', ...words.map((word) => `"${word}"`)].join(' ');
      assert.deepEqual([splitCommand(command), shellSyntaxIn(command)], [['run', ...words], undefined]);
    }));

  it('keeps a count of calls in one argument', () => {
    const count = `\${calls.POST /charges}`;
    assert.deepEqual(splitCommand(`check --paid=${count} now`), ['check', `--paid=${count}`, 'now']);
  });

  it('parses durations and conditions', () =>
    check(fc.nat(9), fc.integer({ min: 100, max: 599 }), (n, status) => {
      assert.equal(parseDuration(`${n}.5h`), parseDuration(`${n * 3600_000 + 1800_000}`.replace(/000$/, 's')));
      assert.deepEqual(parseCondition(`exactly ${n} ${status} containing a b`), {
        min: n,
        max: n,
        status: String(status),
        containing: 'a b',
      });
      assert.deepEqual(parseCondition(`at most zero ${status}`), parseCondition(`no ${status}`));
    }));

  it('selects a nested value', () =>
    check(fc.array(fc.oneof(fc.nat(3), fc.stringMatching(/^[a-z-]{1,5}$/))), (keys) => {
      const json = keys.reduceRight((inner, key) => ({ [key]: inner }), 'found');
      assert.equal(
        valueAt(json, `$${keys.map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`)).join('')}`),
        'found',
      );
    }));

  it('expands a variable once, and keeps its JSON type', () =>
    check(fc.jsonValue(), fc.string(), (json, string) => {
      const template = `<${variable('a')}> $${variable('b')}`;
      assert.deepEqual(variablesIn(template), ['a']);
      assert.equal(expand(template, { a: string + variable('a') }), `<${string}${variable('a')}> ${variable('b')}`);
      assert.deepEqual(expandJson([variable('a')], { a: json }), [json]);
    }));

  it('saves a finding once, inside the tests folder, and keeps edits to it', async () => {
    const root = folder.path('.');
    const test = {
      format: 1,
      app: 'app.json',
      invariant: 'x',
      description: { en: '', 'zh-cn': '' },
      scenario: '../秒杀',
      order: [1],
      faults: [],
    };
    const file = await saveTest(root, test);
    await saveTest(root, { ...test, description: { en: 'new', 'zh-cn': '' } });
    assert.deepEqual(await listTests(root), [file]);
    assert.deepEqual(await readTest(root, file), test);
  });

  it('is valid in every complete example of the manual', async () => {
    for (const page of ['break-my-service', 'break-my-service.zh-cn']) {
      const content = await readFile(new URL(`../../../docs/${page}.md`, import.meta.url), 'utf8');
      const examples = [...content.matchAll(/```json\n(\{\n {2}"start".*?)```/gs)];
      assert.ok(examples.length > 0);
      for (const [, json] of examples) assert.ok(parse(json).servers.length > 0);
    }
  });
});
