import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFile, rm, stat } from 'node:fs/promises';
import { Agent, createServer } from 'node:http';
import { text as readAll } from 'node:stream/consumers';
import fc from 'fast-check';
import { Credentials } from '../../../../src/break-my-service/deploy/isolation/credentials.ts';
import { send } from '../../../../src/break-my-service/deploy/traffic/http.ts';
import { readCurl } from '../../../../src/break-my-service/setup/init/requests/curl.ts';
import { readHttpFile } from '../../../../src/break-my-service/setup/init/requests/http-file.ts';
import { importHttpRequest } from '../../../../src/break-my-service/setup/init/requests/http-request.ts';
import { addScenario } from '../../../../src/break-my-service/setup/init/requests/scenario.ts';
import { environmentProblems } from '../../../../src/break-my-service/setup/service-file/consistency.ts';
import { readApp } from '../../../../src/break-my-service/setup/service-file/read.ts';
import { loadSecrets } from '../../../../src/break-my-service/setup/service-file/secrets-file.ts';
import { secretsFile } from '../../../../src/break-my-service/setup/service-file/variables.ts';
import { listenOnLoopback } from '../../../../src/servers/network/listen.ts';
import { variable } from '../../../support/app/fixture-service.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const quote = (word) => `'${word.replaceAll("'", "'\\''")}'`;
const curl = (...words) => readCurl(`curl ${words.map(quote).join(' ')}`);
const jwt = 'eyJhbGciOiJub25lIn0.eyJzdWIiOiJtYWRldXAifQ.madeup';

describe('the credentials of an imported request', () => {
  const folder = scratchFolder();
  const read = (name) => readFile(folder.path(name), 'utf8');
  const add = (imported) => addScenario({ root: folder.path('.') }, imported, 'en');
  const echo = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, 'http://shop.test');
    const [path, query, body] = [decodeURIComponent(pathname), [...searchParams], await readAll(request)];
    response.end(JSON.stringify({ path, query, headers: request.headers, body }));
  });
  const target = { host: '127.0.0.1', agent: new Agent() };
  before(async () => {
    target.port = await listenOnLoopback(echo);
  });
  after(() => echo.close());

  const received = async (request) => JSON.parse((await send(target, request, 10_000, { token: 'saved' })).body);
  const load = async () => {
    const app = await readApp(folder.path('.'), '.distributed-lab/app.json');
    await loadSecrets(app.path);
    return app;
  };

  /** Each made-up credential contains 'madeup' or '7777'. */
  async function assertMoved(imported) {
    await rm(folder.path('.distributed-lab'), { recursive: true, force: true });
    const result = await add(imported);
    assert.doesNotMatch(JSON.stringify(result.requestNotes) + (await read('.distributed-lab/app.json')), /madeup|7777/);
    const { before, together } = (await load()).config.scenarios[result.scenario];
    for (const [i, original] of [...imported.before, imported.request].entries())
      assert.deepEqual(await received([...before, together[0]][i]), await received(original));
    return together[0];
  }

  for (const [title, ...words] of [
    ['headers', 'shop.test', '-H', 'Authorization: Bearer madeup', '-H', 'X-Partner-Key: madeup-K3y'],
    ['a generated value in any header', 'shop.test', '-H', 'X-Shop: madeup0123456789abcdefgh'],
    ['cookies', 'shop.test', '-b', 'lang=en; shop=madeup'],
    [
      'a query',
      'shop.test/a;jsessionid=madeup-Id1?n=1&pwd=madeup%2B+%26&key=madeup002&x=%7B%22token%22:%22madeup%22%7D',
    ],
    ['a token that the path repeats', 'shop.test/s/madeup-T0ken/pay', '-H', 'Token: madeup-T0ken'],
    ['a token in the path', 'shop.test/hooks/madeup9fK2mQ7xLp4Rt8Zc1Vb6/buy?t=madeup5Tn8Wq3Xd6Jh2Bv9Lm'],
    ['a bot token in the path', 'shop.test/bot123456:madeup-9fK2mQ7xLp4Rt8Zc1Vb6/sendMessage'],
    ['a Base64 token in the path', 'shop.test/in/madeup9fK2%2bmQ7x%2FLp4Rt8Zc1Vb6==/buy'],
    ['a webhook in the body', 'shop.test', '--json', '{"url":"https://chat.test/T01/madeup9fK2mQ7xLp4Rt8Zc1Vb6"}'],
    ['a JWT under any name', `shop.test/${jwt}`, '--json', `{"assertion":"${jwt}"}`],
    ['JSON', 'shop.test', '--json', '{"a":[{"tokens":1,"secret":["madeup"]}],"hook":"https://u:madeup@b.test"}'],
    ['nested values', 'shop.test', '--json', '{"credentials":{"value":"madeup"},"tokenValue":"madeup-T0ken"}'],
    ['a number in JSON', 'shop.test', '--json', '{"id":1851234567890123777,"pin":7777,"password":"madeup\\""}'],
    ['JSON that stays text', 'shop.test', '--json', '{"price":19.90,"password"  :\n"madeup","secret":["madeup2"]}'],
    ['a form with repeated fields', 'shop.test', '-d', 'id=1&id=2&password=madeup%21'],
    ['XML', 'shop.test', '-H', 'Content-Type: text/xml', '-d', "<a token='madeup'><pwd><![CDATA[madeup<]]></pwd></a>"],
    ['plain text', 'shop.test', '-H', 'Content-Type: text/plain', '-d', 'user: ann\npassword: madeup 1\ntoken=madeup'],
  ])
    it(`leave the service file and are still sent: ${title}`, () => assertMoved(curl(...words)));

  it('include accounts', async () => {
    for (const words of [['-u', 'ann:madeup', 'shop.test'], ['http://ann:madeup@shop.test']]) {
      const { headers } = await assertMoved(curl(...words));
      assert.deepEqual(headers, { Authorization: `Basic ${variable('env:DLAB_SECRET_AUTHORIZATION')}` });
    }
  });

  it('do not include ordinary data', async () => {
    const id = '0b1e7c52-9d3a-4f60-8a17-5c2e9f4d6b38';
    const imported = curl(
      `shop.test/${id}?a=b+c`,
      '-H',
      `Idempotency-Key: ${id}`,
      '--json',
      `{"id":"${id}","key":"a"}`,
    );
    assert.deepEqual(await assertMoved(imported), imported.request);
    await assert.rejects(stat(folder.path(secretsFile)), { code: 'ENOENT' });
  });

  it('keep any character', () => {
    const unit = fc.constantFrom(...'a书 \n\'"\\$#&=+%/{}', variable('run'));
    const property = fc.asyncProperty(fc.string({ unit, maxLength: 12 }), async (part) => {
      const value = `${part}madeup${part}`;
      const url = `shop.test?token=${encodeURIComponent(value)}`;
      await assertMoved(curl(url, '--json', JSON.stringify({ password: value })));
      await assertMoved(curl(url, '--json', `{"a":1.0,"password":${JSON.stringify(value)}}`));
      await assertMoved(curl(url, '--data-urlencode', `password=${value}`));
      await assertMoved(curl(url, '--form-string', `password=${value}`, '-F', 'a=1'));
    });
    return fc.assert(property, { seed: 1, numRuns: 8 });
  });

  it('include the values of private files, whatever they are sent as', async () => {
    await folder.write('.env', 'PARTNER="madeup #1"\nHOOK=http://shop.test/hooks/madeup-H00k');
    await folder.write('http-client.private.env.json', '{ "dev": { "card": 7777, "ann": "madeupann" } }');
    await folder.write('http-client.env.json', '{ "dev": { "item": "book" } }');
    await folder.write(
      '.vscode/settings.json',
      '{ "rest-client.environmentVariables": { "$shared": { "s": "madeups" } } }',
    );
    const content = `@password = madeupword
# @name login
POST http://shop.test/login/{{ann}}?p={{%$dotenv PARTNER}}
Content-Type: application/json

{"p":"$\{{password}}","card":{{card}}}

###
POST {{$dotenv HOOK}}/{{item}}
X-Partner: {{$dotenv PARTNER}} {{s}}
Authorization: Bearer {{login.response.body.token}}
Cookie: a={{login.response.body.token}}; b=madeup-C00kie`.replaceAll('login.response.body.token', 'token');
    await folder.write(
      'api.http',
      content.replace('###', '> {% client.global.set("token", response.body.token) %}\n###'),
    );
    const file = await readHttpFile(folder.path('.'), 'api.http');
    const request = await assertMoved(importHttpRequest(file, file.requests[1]));
    assert.match(request.send, /^POST \/hooks\/\$\{env:DLAB_SECRET_HOOK\}\/book$/);
    assert.equal(request.headers.Authorization, `Bearer ${variable('token')}`);
    assert.equal(new Credentials((await load()).config).text('user:madeupann'), 'user:***');
  });

  it('are added to existing files, which Git ignores, without replacing anything', async () => {
    await folder.write('.gitignore', `/${secretsFile}*\r\n!*.json`);
    await folder.write(secretsFile, '{\n  // Mine\n  "DLAB_SECRET_TOKEN": "mine"\n}');
    for (const token of ['ann', 'bob', 'ann']) await add(curl('shop.test', '-H', `Token: ${token}`));
    assert.match(await read(secretsFile), /Mine\s+"\w+TOKEN": "mine",\s+"\w+_2": "ann",\s+"\w+_3": "bob"\s+}$/);
    assert.equal(await read('.gitignore'), `/${secretsFile}*\r\n!*.json\n/${secretsFile}*\n`);
    const git = (...args) => execFileSync('git', args, { cwd: folder.path('.'), encoding: 'utf8', stdio: 'pipe' });
    git('init');
    assert.doesNotMatch(git('status', '--porcelain', '--untracked-files=all'), /secrets/);
  });

  it('come from the environment first, and are named when they are missing', async () => {
    const name = 'DLAB_SECRET_TOKEN';
    await add(curl('shop.test/a', '-H', 'Token: ann'));
    if (process.platform !== 'win32') assert.equal((await stat(folder.path(secretsFile))).mode & 0o777, 0o600);
    const [request] = Object.values((await load()).config.scenarios)[0].together;
    process.env[name] = 'ci';
    assert.equal((await received(request).finally(() => delete process.env[name])).headers.token, 'ci');

    // As in a new clone: another request must not define the missing variable, but the same request does.
    await rm(folder.path(secretsFile));
    await add(curl('shop.test/b', '-H', 'Token: bob'));
    const [[, why, next]] = environmentProblems(await load());
    assert.match(`${why.en} ${next.en}`, /DLAB_SECRET_TOKEN is not set.*\.distributed-lab\.secrets\.json/);
    assert.equal((await add(curl('shop.test/a', '-H', 'Token: ann'))).added, false);
    assert.deepEqual([...environmentProblems(await load())], []);
  });

  it('are not written while the secrets file is damaged', async () => {
    await folder.write(secretsFile, '{ "A": madeup }');
    await assert.rejects(add(curl('shop.test', '-H', 'Token: ann')), ({ message }) =>
      /json:1:8(?!.*madeup)/.test(message),
    );
    assert.equal(await read(secretsFile), '{ "A": madeup }');
  });
});
