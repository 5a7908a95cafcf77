import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Credentials } from '../../../src/break-my-service/deploy/isolation/credentials.ts';
import { ProviderDoubles } from '../../../src/break-my-service/deploy/traffic/providers/provider-doubles.ts';
import { ServiceDirectory } from '../../../src/break-my-service/deploy/traffic/service-directory.ts';
import { failingLine } from '../../../src/break-my-service/search/failing-line.ts';
import { acceptProposals } from '../../../src/break-my-service/setup/service-file/accept.ts';
import { editJson } from '../../../src/break-my-service/setup/service-file/edit.ts';
import { parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';

const fileWith = (services) => ({
  file: 'app.json',
  json: JSON.stringify({
    start: 'x',
    servers: ['redis'],
    services,
    scenarios: { a: { together: [{ send: 'GET /' }] } },
  }),
});

describe('the test doubles of outside hosts', () => {
  let directory: ServiceDirectory;
  afterEach(() => directory.close());

  async function open(services = {}) {
    const app = parseApp('.', fileWith(services));
    const credentials = new Credentials(app.config);
    directory = new ServiceDirectory(credentials);
    await directory.open(app);
    return new ProviderDoubles(app.config, directory, credentials);
  }

  it('prefers the entry that names the port, and gives any other host a free name', async () => {
    const providers = await open({
      pay: { host: 'Pay.example', routes: {} },
      admin: { host: 'pay.example:9000', routes: {} },
      local: { host: '127.0.0.1:9000', routes: {} },
    });
    const names = [];
    const hosts = ['pay.example', 'localhost', 'api.pay.example', 'redis.example', '192.0.2.1', '2001:db8::1'];
    for (const host of hosts) for (const port of [443, 9000]) names.push((await providers.of(host, port))[0]);
    assert.deepEqual(
      [...new Set(names)],
      ['pay', 'admin', 'localhost-443', 'local', 'pay-2', 'redis-2', 'provider', 'provider-2'],
    );
  });

  it('writes no value of a call to its guess', async () => {
    const providers = await open();
    const [, double] = await providers.of('pay.example', 443);
    const body = JSON.stringify({ amount: 5, api_key: 'made-up-key', note: 'private' });
    const reply = double.answer({ method: 'POST', url: '/v1/orders/7/pay?key=made-up', headers: {} }, body);
    assert.deepEqual(JSON.parse(reply.body), { status: 'succeeded', amount: 5, note: 'private', id: 'test_100001' });
    assert.equal(providers.added[0].name, 'POST /v1/orders/:id/pay');
    assert.doesNotMatch(JSON.stringify(providers.added), /made-up|private/);
  });

  it('keeps the service file valid, whatever is called', async () => {
    const providers = await open();
    const segment = fc.oneof(fc.stringMatching(/^[!-~]{0,5}$/), fc.constantFrom('*', ':a', '{a}', '%', '%2F', '$'));
    const call = fc.tuple(fc.constantFrom('/', 'http://a.example/'), fc.array(segment, { maxLength: 3 }), fc.json());
    let count = 0;
    const isValid = async (calls) => {
      const [name, double] = await providers.of(`host${count++}.example`, 443);
      for (const [start, path, body] of calls)
        double.answer({ method: 'POST', url: start + path.join('/'), headers: {} }, body);
      const own = providers.added.filter(({ service }) => service === name);
      parseApp('.', fileWith({ [name]: { routes: Object.fromEntries(own.map((one) => [one.name, one.route])) } }));
    };
    await fc.assert(fc.asyncProperty(fc.array(call), isValid), { seed: 1, numRuns: 60 });
  });
});

describe('a guessed reply', () => {
  const source = fileWith({
    pay: { host: 'pay.example', routes: { 'GET /a': { proposed: true }, 'GET /b': { proposed: true } } },
  });

  it("is accepted by name or with everything, but not with one scenario's invariants", () => {
    const accepted = (only) => acceptProposals(source, only).replies;
    assert.deepEqual([accepted({ name: 'GET /b to pay' }), accepted({ scenario: 'a' })], [['GET /b to pay'], []]);
    const { routes } = JSON.parse(editJson(source.json, acceptProposals(source).edits)).services.pay;
    assert.deepEqual(routes, { 'GET /a': {}, 'GET /b': {} });
  });

  it('is written just before the scenarios', () => {
    const edited = editJson('{"start":1,"scenarios":2}', [{ path: ['services'], value: 3, before: 'scenarios' }]);
    assert.deepEqual(Object.keys(JSON.parse(edited)), ['start', 'services', 'scenarios']);
  });
});

describe('the failing line of a stack trace', () => {
  const traces = {
    js: (file, line) =>
      `Error: no\n    at f (/app/node_modules/a/b.js:1:2)\n    at async g (${file}:${line}:3)\n    at /app/z.js:9:9`,
    mjs: (file, line) => `Error: no\n    at file://${file}:${line}:3\n    at h (node:internal/x:1:1)`,
    py: (file, line) =>
      `Traceback:\n  File "/app/z.py", line 9, in a\n    a()\n  File "${file}", line ${line}, in b\n  File "/app/.venv/lib/site-packages/c.py", line 1, in c\nKeyError\n  File "/app/z.py", line 1, in a`,
    java: (file, line) => `Exception\n\tat a.B.c(B.java:1)\n\tat shop.Pay.run(${file.slice(5)}:${line})`,
    go: (file, line) => `panic\n\t/usr/go/panic.go:7 +0x1\nmain.pay()\n\t${file}:${line} +0x2`,
  };

  it('is the innermost line of the project, in each language', () => {
    const place = [fc.constantFrom(...Object.keys(traces)), fc.stringMatching(/^[a-y][a-y _-]{0,8}$/), fc.nat(9999)];
    const isFound = (language, name, line) => {
      const file = `/app/${name}.${language}`;
      assert.deepEqual(failingLine(traces[language](file, line), '/app', [file]), { file, line });
    };
    fc.assert(fc.property(...place, isFound), { seed: 1 });
  });

  it('is undefined for other output', () => {
    fc.assert(
      fc.property(fc.string(), (output) => failingLine(output, '/app', []) === undefined),
      { seed: 1 },
    );
  });
});
