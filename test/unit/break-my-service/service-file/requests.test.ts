import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import fc from 'fast-check';
import { readCurl } from '../../../../src/break-my-service/setup/init/requests/curl.ts';
import { parseHttpFile, readHttpFile } from '../../../../src/break-my-service/setup/init/requests/http-file.ts';
import { importHttpRequest } from '../../../../src/break-my-service/setup/init/requests/http-request.ts';
import { addScenario } from '../../../../src/break-my-service/setup/init/requests/scenario.ts';
import { scaffoldApp } from '../../../../src/break-my-service/setup/init/scaffold.ts';
import { stringifyExact } from '../../../../src/break-my-service/setup/service-file/exact-json.ts';
import { readApp } from '../../../../src/break-my-service/setup/service-file/read.ts';
import { expand, expandJson } from '../../../../src/break-my-service/setup/service-file/variables.ts';
import { withCurlValue } from '../../../../src/cli/arguments/curl-argument.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const { raw } = String;
const textOf = (...units) => fc.string({ unit: fc.constantFrom(...units), minLength: 1, maxLength: 30, size: 'max' });

describe('reading a curl command', () => {
  const copies = {
    'Chrome (bash)': raw`curl 'http://shop.test/orders?a=%20&b=\[1\]' \
  -H 'Accept-Language: zh-CN' -H 'Content-Type: application/json;charset=UTF-8' \
  -b '_ga=GA1.1.5' -H 'sec-ch-ua: "Chromium";v="130"' -H 'Origin: http://shop.test' \
  --data-raw $'{"note":"it\'s 书\u0021"}' \
  --insecure`,
    'Chrome (cmd)': raw`curl ^"http://shop.test/orders?a=^%^20^&b=^\[1^\]^" ^
  -H ^"Content-Type: application/json^" -H ^"sec-ch-ua-platform: ^\^"Windows^\^"^" ^
  --data-raw ^"^{^\^"note^\^":^\^"it's ^书^!^\^"^}^"`,
    'older Chrome (cmd)': raw`curl "http://shop.test/orders?a=^%^20&b=^\[1^\]" ^
  -H "Content-Type: application/json" ^
  --data-raw "^{^\^"note^\^":^\^"it's 书^!^\^"^}" --compressed`,
    Firefox: raw`curl 'http://shop.test/orders?a=%20&b=[1]' --globoff -X POST -H 'User-Agent: Mozilla/5.0' -H 'Accept: */*' -H 'Content-Type: application/json' -H 'TE: trailers' --data-raw $'{"note":"it\'s \u4e66\041"}'`,
    'Firefox (Windows)': `curl.exe "http://shop.test/orders?a="%"20&b=[1]" -X POST -H "Content-Type: application/json" --data-raw "{""note"":""it's 书!""}"`,
    'a guide for Windows PowerShell': [
      'curl.exe -X POST "http://shop.test/orders?a=%20&b=[1]" -H \'Content-Type: application/json\'',
      raw`-d '{\"note\":\"it''s 书!\"}'`,
    ].join(' `\n  '),
    Postman: raw`curl --location --globoff 'shop.test/orders?a=%20&b=[1]' \
--header 'Content-Type: application/json' \
--data '{
    "note": "it'\''s 书!"
}'`,
    'Apifox (Windows)': raw`curl --location --request POST "http://shop.test/orders?a=%20&b=[1]" ^
--header "User-Agent: Apifox/1.0.0 (https://apifox.com)" --header "Host: shop.test" ^
--header "Content-Type: application/json" ^
--data-raw "{    \"note\": \"it's 书!\"}"`,
    Swagger: raw`curl -X POST "http://shop.test/orders?a=%20&b=[1]" -H  "accept: */*" -H  "Content-Type: application/json" -d "{ \"note\": \"it's 书!\"}"`,
  };
  for (const [tool, command] of Object.entries(copies)) {
    it(`reads a copy from ${tool}, also after an input box has joined its lines`, () => {
      for (const eol of ['\n', '\r\n', ' ']) {
        const { request, notes } = readCurl(command.replaceAll('\n', eol));
        assert.deepEqual([request, notes], [{ send: 'POST /orders?a=%20&b=[1]', json: { note: "it's 书!" } }, []]);
      }
    });
  }

  it('reads forms, queries and accounts', () => {
    assert.deepEqual(readCurl(`$ curl -sSXPUT -u a:b shop.test -d x=1+2 --data-urlencode 'y=a@b&c' | jq`).request, {
      send: 'PUT /',
      headers: { Authorization: 'Basic YTpi' },
      form: { x: '1 2', y: 'a@b&c' },
    });
    assert.deepEqual(readCurl('curl -G shop.test/a?b=1 -d c=2').request, { send: 'GET /a?b=1&c=2' });
    assert.equal(readCurl('curl shop.test -d id=1 -d id=2').request.body, 'id=1&id=2');
    assert.match(readCurl(`curl shop.test --form 'id="1"'`).request.body, /name="id"\r\n\r\n1\r\n--\w+--\r\n$/);
  });

  it('keeps long integers, decimals and text that looks like a variable', () => {
    const body = `{"id":1851234567890123777,"\${key}":"\${run} $\${run}"}`;
    assert.equal(stringifyExact(expandJson(readCurl(`curl shop.test --json '${body}'`).request.json, {})), body);
    assert.equal(readCurl(`curl shop.test --json '[19.90]'`).request.body, '[19.90]');
  });

  it('keeps the backslashes of a bash command, and says so if it may be meant for Windows PowerShell', () => {
    for (const [program, body, notes] of [
      ['curl', raw`{\"a\":1}`, /backslashes .* Windows PowerShell/],
      ['curl.exe', raw`a=\"b\"`, /backslashes .* Windows PowerShell/],
      ['curl', raw`{"a":"{\"b\":1}"}`, /^$/],
      ['curl.exe', raw`{"a":"{\"b\":1}"}`, /^$/],
    ]) {
      const imported = readCurl(`${program} shop.test -H 'Content-Type: text/plain' -d '${body}'`);
      assert.equal(imported.request.body, body);
      assert.match(imported.notes.map(({ en }) => en).join(), notes);
    }
  });

  it('recovers any JSON that is escaped for Windows PowerShell', () => {
    const property = fc.property(textOf(...'a书 \'"\\^$%{}`'), (note) => {
      const escaped = JSON.stringify({ note })
        .replace(/(\\*)"/g, '$1$1\\"')
        .replaceAll("'", "''");
      assert.deepEqual(expandJson(readCurl(`curl.exe shop.test --json '${escaped}'`).request.json, {}), { note });
    });
    fc.assert(property, { seed: 1, numRuns: 200 });
  });

  it('says what is unsupported, without quoting any value', () => {
    for (const [command, message] of [
      ['wget secret', /^The text is not a curl command/],
      ["curl shop.test -d 'secret", /unclosed quote/],
      ['curl shop.test -F file=@secret', /option -F reads a file/],
      ['curl shop.test -H Token: secret', /lost its quotes/],
      ['curl -d secret', /no URL/],
      [`curl shop.test -d ${'secret'.repeat(50_000)}`, /256 KiB/],
    ])
      assert.throws(
        () => readCurl(command),
        (error) => message.test(error.message) && !error.message.includes('secret'),
      );
    const { notes } = readCurl('curl shop.test --digest -b jar -H "Token: $TOKEN" ;\ncurl shop.test/next');
    assert.match(notes.map(({ en }) => en).join(), /after the first command.*Shell variables.*--digest.*cookie file/);
  });

  it('recovers any body from each kind of quoting', () => {
    const property = fc.property(textOf(...'a书 \n\'"\\^$%{}&|;!-'), (body) => {
      const carets = body
        .replace(/["\\]/g, '\\$&')
        .replace(/[^\w\s';-]/g, '^$&')
        .replaceAll('\n', '^\n\n');
      for (const command of [
        `curl 'shop.test' --data-raw '${body.replaceAll("'", raw`'\''`)}'`,
        `curl 'shop.test' --data-raw "${body.replace(/["\\$]/g, '\\$&')}"`,
        `curl ^"shop.test^" --data-raw ^"${carets}^"`,
        withCurlValue(['init', '--curl', 'curl', 'shop.test', '--data-raw', body])[2],
      ])
        assert.equal(expand(readCurl(command).request.body, {}), body, command);
    });
    fc.assert(property, { seed: 1, numRuns: 200 });
  });
});

describe('reading a .http file', () => {
  const folder = scratchFolder();
  const importLast = async (content, environment) => {
    await folder.write('api.http', content.replaceAll('\n', '\r\n'));
    const file = await readHttpFile(folder.path('.'), 'api.http');
    return importHttpRequest(file, file.requests.at(-1), environment);
  };

  it('turns a REST Client request variable into a login step', async () => {
    const { before, request, port } = await importLast(`\ufeff@base = http://shop.test:81/api
# @name login
POST {{base}}/login HTTP/1.1
Content-Type: application/x-www-form-urlencoded

user=ann
&code=1

###
@token = {{login.response.body.$.data.token}}
POST {{base}}/orders
    ?item=1
// Debug: yes
Authorization: Bearer {{token}}
`);
    assert.deepEqual(before, [
      { send: 'POST /api/login', form: { user: 'ann', code: '1' }, save: { login_data_token: '$.data.token' } },
    ]);
    assert.deepEqual(
      [request, port],
      [{ send: 'POST /api/orders?item=1', headers: { Authorization: `Bearer \${login_data_token}` } }, 81],
    );
  });

  it('reads JetBrains environments, handlers and body files', async () => {
    await folder.write('http-client.env.json', '{ "qa": { "id": 1 }, "dev": { "id": 2 } }');
    await folder.write('http-client.private.env.json', '{ "qa": { "id": 3 } }');
    await folder.write('order.json', '{ "id": {{id}} }');
    const content = `### Log in
POST {{host}}/login

> {% client.global.set("token", response.body.token); %}

### Order
POST {{host}}/orders
Content-Type: application/json
Token: {{token}}

< ./order.json

<> 2025-01-01T000000.200.json
`;
    const { before, request } = await importLast(content);
    assert.deepEqual(before, [{ send: 'POST /login', save: { token: '$.token' } }]);
    assert.deepEqual(request, { send: 'POST /orders', headers: { Token: `\${token}` }, json: { id: 2 } });
    assert.deepEqual((await importLast(content, 'qa')).request.json, { id: 3 });
  });

  it('reports undefined and circular variables', async () => {
    await assert.rejects(importLast('GET /a/{{id}}'), /api\.http:1: the variable \{\{id\}\} is not defined/);
    await assert.rejects(importLast('@a = {{a}}{{a}}\nGET /{{a}}'), { code: 'bad-request' });
  });

  it('converts or explains any request', () => {
    const parts = [
      '\n',
      '\n###\n',
      'POST /a',
      'curl ',
      '@a=',
      '{{a}}',
      '{{b.response.body.c}}',
      '# @name b\n',
      'A: ',
      '> {%',
      '%}',
      '"',
    ];
    const property = fc.property(textOf(...parts), (content) => {
      const file = { ...parseHttpFile(content), path: folder.path('api.http'), environments: new Map() };
      for (const entry of file.requests) {
        try {
          assert.match(importHttpRequest(file, entry).request.send, /^[A-Z]+ \/.*$/);
        } catch (error) {
          if (error.code !== 'bad-request') throw error;
        }
      }
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  });
});

describe('adding a request to a service file', () => {
  const folder = scratchFolder();

  it('replaces only the example, adds each request once, and reports a credential without its value', async () => {
    const root = folder.path('.');
    await folder.write('package.json', '{ "scripts": { "start": "node server.js" }, "dependencies": { "pg": "8" } }');
    await folder.write('server.js', '');
    const { file } = await scaffoldApp(root, 'en');
    const [head] = (await readFile(file, 'utf8')).split('"scenarios":');
    const add = (id) =>
      addScenario({ root }, readCurl(`curl shop.test/pay?token=made-up -H 'X-Token: made-up' -d id=${id}`), 'en');
    const results = [await add(1), await add(2), await add(1)];
    assert.deepEqual(
      results.map(({ added }) => added),
      [true, true, false],
    );
    assert.match(results[0].requestNotes[0].en, /Git ignores.*set DLAB_SECRET_TOKEN, DLAB_SECRET_X_TOKEN.*login step/);
    assert.doesNotMatch(JSON.stringify(results), /made-up/);
    assert.deepEqual(Object.keys((await readApp(root, file)).config.scenarios), [
      'POST /pay twice',
      'POST /pay twice (2)',
    ]);
    assert.ok((await readFile(file, 'utf8')).startsWith(head));
  });
});
