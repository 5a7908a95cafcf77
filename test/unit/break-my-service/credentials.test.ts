import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import fc from 'fast-check';
import { Credentials } from '../../../src/break-my-service/deploy/isolation/credentials.ts';
import { requestCommand } from '../../../src/break-my-service/deploy/traffic/broker-commands.ts';
import { statementOf } from '../../../src/break-my-service/deploy/traffic/statements.ts';
import { withoutCredentials } from '../../../src/common/redaction/http-credentials.ts';
import { HumanError } from '../../../src/common/text/errors.ts';
import { text } from '../../../src/common/text/text.ts';
import { resolved, variable } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const base64 = (value) => Buffer.from(value).toString('base64');
const uuid = '0b1e7c52-9d3a-4f60-8a17-5c2e9f4d6b38';

const token = (name) => `madeup${name}7Qm2Xv9Lp4Rt8Zc1`;

describe('the credentials of a service', () => {
  const folder = scratchFolder();
  const withRequests = (...together) =>
    new Credentials(resolved({ scenarios: { one: { together } } }, folder.path('none')));

  for (const [title, request, stored] of [
    ['a query parameter', { send: "GET /a?b=1&accessToken=made'up%2F01" }, "made''up/01"],
    ['an API key in the query', { send: 'GET /a?key=madeup002' }, 'madeup002'],
    ['a token in the path', { send: `POST /hooks/orders/${token('Path')}/buy` }, token('Path')],
    ["a webhook's UUID", { send: `POST /bot/v2/hook/${uuid}` }, uuid],
    ['a token under an unusual name', { send: `GET /a?t=${token('Query')}` }, token('Query')],
    ['a token in any header', { headers: { 'X-Shop': token('Header') } }, token('Header')],
    ['a bearer token', { headers: { Authorization: 'Bearer madeup003' } }, 'madeup003'],
    ['a token that is a word', { headers: { 'X-Shop-Token': 'sunflower' } }, 'sunflower'],
    ['a basic password', { headers: { authorization: `Basic ${base64('ann:made:up05')}` } }, 'made:up05'],
    ['a signed cookie', { headers: { Cookie: 'lang=en; connect.sid=s%3Amadeup006.Zm9v' } }, 'madeup006'],
    ["Spring Session's cookie", { headers: { Cookie: `SESSION=${base64(uuid)}` } }, uuid],
    ['a form field', { form: { 'user[password]': 'made up 8' } }, 'made up 8'],
    ['a nested JSON field', { json: { users: [{ client_secret: 'made"up09' }] } }, 'made"up09'],
    ['a GraphQL argument', { json: { query: 'mutation { login(password: "madeup010") }' } }, 'madeup010'],
    ['a text body', { body: '<a><apiKey>madeup011</apiKey></a>' }, 'madeup011'],
  ]) {
    it(`include ${title}, as the service stores it`, () =>
      assert.equal(withRequests({ send: 'GET /', ...request }).text(`session:${stored}`), 'session:***'));
  }

  it('include saved tokens, but not saved IDs or other ordinary values', () => {
    const credentials = withRequests();
    const id = 'ORD-7f3a9c21-e5b4';
    credentials.saved('ann', '$.data.token', 'madeup021');
    credentials.saved('bob', 'cookie:shop', 'madeup022');
    credentials.saved('order', '$.id', id);
    const headers = [
      ['Idempotency-Key', id],
      ['Cookie', 'currency=euros'],
    ];
    credentials.sent(
      `/orders/${id}?key=${id}&pageToken=${id}`,
      headers,
      JSON.stringify({ orderId: id, code: id, sessionId: 12345 }),
    );
    assert.equal(credentials.text(`madeup021 madeup022 ${id} euros 12345`), `*** *** ${id} euros 12345`);
  });

  it('include the tokens in the paths of requests, calls and links, but not the IDs', () => {
    const credentials = withRequests();
    const [saved, listed, key] = ['Saved', 'Listed', 'Key'].map((name) => `id${name}5Tn8Wq3Xd6Jh2Bv9Lm`);
    credentials.saved('seat', '$.id', saved);
    credentials.received([], JSON.stringify({ seatId: listed, link: `https://shop.test/reset/${token('Link')}` }));
    credentials.sent(`/confirm/${token('Sent')}`, [], undefined);
    credentials.called(`/services/T0123/B0456/${token('Slack')}`, [], '', undefined);
    credentials.called(`/bot123456:${token('Telegram')}/sendMessage`, [], '', undefined);
    const ids = [saved, listed, key, uuid, 'ORD20270105000000123456', '01ARZ3NDEKTSV4RRFFQ69G5FAV'];
    ids.push('507f1f77bcf86cd799439011', 'pi_3MtwBwLkdIwHu7ix28a3tqPa', 'summer-sale-2027-collection');
    for (const id of ids) credentials.called(`/seats/${id}`, [], '', key);
    assert.equal(credentials.text(['Link', 'Sent', 'Slack', 'Telegram'].map(token).join()), '***,***,***,***');
    assert.equal(credentials.text(ids.join()), ids.join());
  });

  it("include the secrets in the project's settings and source code, but not its names", () => {
    const names = ['order-created-event-v2', 'findOrderByIdAndTenantV2', 'X-Auth-Token', 'orders', uuid];
    const files = {
      '.env': `PARTNER=${token('Env')}\nSMTP_PASS=made-up-2027\nDB_PASSWORD=orders\nTENANT=${uuid}`,
      'src/main/resources/application.properties': `pay.api-key=${variable('PAY_KEY:madeup-default')}`,
      'src/main/resources/application-dev.yml': `mq:\n  routing-key: ${names[0]}\njwt:\n  secret: made up phrase`,
      'src/main/java/Pay.java': `String HEADER_TOKEN = "${names[2]}", k = "${token('Java')}"; ${names[1]}();`,
      'app.py': "API_KEY = 'madeup-py1'",
      'main.go': 'var aws = `madeupUtnFEMI/K7MDENG/bPxRfiCY4Tq8Wn2Hd5`',
    };
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(folder.path(`shop/${name}`)), { recursive: true });
      writeFileSync(folder.path(`shop/${name}`), content);
    }
    const credentials = new Credentials(resolved({}, folder.path('shop')));
    const secrets = [token('Env'), 'made-up-2027', 'madeup-default', 'made up phrase', token('Java'), 'madeup-py1'];
    for (const secret of [...secrets, files['main.go'].split('`')[1]]) assert.equal(credentials.text(secret), '***');
    assert.equal(credentials.text(names.join()), names.join());
  });

  it('are masked in a request however short they are, while variables stay visible', () => {
    assert.equal(
      withoutCredentials(`GET /a?pwd=1&token=${variable('t')}&n=2`),
      `GET /a?pwd=***&token=${variable('t')}&n=2`,
    );
    assert.deepEqual(withoutCredentials({ pin: 12, tokens: 3 }), { pin: '***', tokens: 3 });
    const {
      message,
      text: shown,
      code,
    } = withRequests().error(new HumanError('a', text('GET /a?pwd=1 failed.', '（GET /a?pwd=1）')));
    assert.deepEqual([message, shown['zh-cn'], code], ['GET /a?pwd=*** failed.', '（GET /a?pwd=***）', 'a']);
  });

  it('are masked in the routing key that names a command', () => {
    const credentials = withRequests({ send: 'GET /a?password=madeupXyz031' });
    const publish = { name: 'basic.publish', routingKey: 'to.madeupXyz031', message: { body: Buffer.from('') } };
    assert.doesNotMatch(requestCommand(publish, (one) => credentials.text(one)).statement.shape, /madeup/);
  });

  it('are masked without the punctuation that follows them', () => {
    const send = 'GET /a?password=madeup031';
    assert.equal(withRequests({ send }).text(`A ran ${send}.`), 'A ran GET /a?password=***.');
  });

  it('stay masked after hundreds of later logins, and when they are truncated', () => {
    const credentials = withRequests();
    const tokenOf = (i) =>
      `eyJhbGciOiJIUzI1NiJ9.${hash('shake256', String(i), { outputLength: 450, outputEncoding: 'base64url' })}.signature${i}`;
    for (let i = 0; i < 300; i++) credentials.saved('a', '$.data', tokenOf(i));
    const [event] = credentials.events([
      { type: 'invoke', operation: 'redis.get', value: { name: `${tokenOf(0).slice(0, 500)}…` } },
    ]);
    assert.match(event.value.name, /^[*.]+…$/);
  });

  it('leave the structure of a result intact if a password is one of its words', () => {
    const result = { faults: [{ fault: 'pause' }], pause: 1, notes: [text('used pause', '')] };
    const credentials = withRequests({ send: 'GET /', form: { password: 'pause' } });
    assert.deepEqual(credentials.json(result), { ...result, notes: [text('used ***', '')] });
  });

  it('are found in every part of a request, and never name a command', () => {
    const secret = fc.stringMatching(/^Q[A-Za-z_!&=+ -]{7,14}Z$/).filter((value) => /[_!&=+]/.test(value));
    const property = fc.property(secret, fc.nat(2), (value, part) => {
      const credentials = withRequests();
      const parts = [
        [`/a?token=${encodeURIComponent(value)}`, []],
        ['/', [['X-Api-Key', value]]],
        ['/', [], JSON.stringify({ password: value })],
      ];
      credentials.sent(...parts[part]);
      const { shape, label } = statementOf({ operation: 'redis.get', key: `${value}:a` }, (key) =>
        credentials.text(key),
      );
      assert.deepEqual([shape, label], ['GET *', 'GET ***:a']);
    });
    fc.assert(property, { seed: 64, numRuns: 40 });
  });
});
