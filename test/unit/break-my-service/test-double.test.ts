import assert from 'node:assert/strict';
import fc from 'fast-check';
import { TestDouble } from '../../../src/break-my-service/deploy/traffic/test-double.ts';
import { countedCalls } from '../../../src/break-my-service/run/call-counts.ts';
import { acceptProposals } from '../../../src/break-my-service/setup/service-file/accept.ts';
import { parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { matchRoute, routesOverlap } from '../../../src/break-my-service/setup/service-file/route-patterns.ts';
import { parseCallCondition, parseCallFilter } from '../../../src/break-my-service/setup/service-file/syntax.ts';
import { variable } from '../../support/app/fixture-service.ts';

function fileWith(routes, scenario = {}, others = {}) {
  const scenarios = { one: { together: [{ send: 'POST /pay' }], ...scenario } };
  return JSON.stringify({ start: 'node app.js', services: { payments: { routes }, ...others }, scenarios }, null, 2);
}
const parse = (json) => parseApp('.', { file: 'app.json', json }).config;

describe('a built-in test double', () => {
  let double: TestDouble;
  afterEach(() => double.close());

  async function start(routes) {
    double = await TestDouble.start(parse(fileWith(routes)).services.payments.routes);
  }

  async function call(line, body, headers = {}) {
    const [method, path] = line.split(' ');
    const response = await fetch(`http://127.0.0.1:${(await double.address()).port}${path}`, { method, body, headers });
    return { status: response.status, headers: Object.fromEntries(response.headers), body: await response.text() };
  }
  const json = async (...args) => JSON.parse((await call(...args)).body);

  it('answers from the most specific route, and remembers a call without one after a reset', async () => {
    const names = ['GET /*', 'GET /a/*', 'GET /a/:id', 'GET /a/*/c', 'GET /a/b'];
    await start(Object.fromEntries(names.map((name) => [name, { body: name }])));
    for (const [i, path] of ['/x/y', '/a/x/y', '/a/%E0', '/a/x/c', '/a/b/?q=/'].entries())
      assert.equal((await call(`GET ${path}`)).body, names[i]);
    assert.equal((await call('PUT /a/b')).status, 501);
    double.reset();
    assert.deepEqual(double.unrouted, [{ method: 'PUT', path: '/a/b' }]);
  });

  it('echoes the parts of a call with their types and digits', async () => {
    const parts = ['$.n', '$.missing', 'path:id', 'query:q', 'header:X-User'].map(variable);
    await start({ 'POST /a/:id': { status: 201, headers: { Location: `/a/${variable('id')}` }, json: parts } });
    const { status, headers, body } = await call('POST /a/订单?q=a+b', '{"n":9007199254740993}', { 'x-user': 'ann' });
    assert.deepEqual([status, body], [201, '[9007199254740993,null,"订单","a b","ann"]']);
    assert.match(headers.location, /^\/a\/\d+$/);
  });

  it('is unavailable for the calls that have a listed value, which take no effect', async () => {
    await start({ 'POST /a': { unavailableFor: { '$.n': 2 } }, 'GET /a': { list: 'POST /a' } });
    assert.deepEqual(
      [(await call('POST /a', '{"n":1}')).status, (await call('POST /a', '{"n":2}')).status],
      [200, 503],
    );
    assert.equal((await json('GET /a')).length, 1);
  });

  it('echoes the nested fields of a form as an object', async () => {
    await start({ 'POST /a': { json: variable('$.metadata') } });
    assert.deepEqual(await json('POST /a', new URLSearchParams('metadata[order]=7&amount=5')), { order: '7' });
  });

  for (const [idempotencyKey, request] of [
    [true, (key) => ['POST /a/1', '', { 'Idempotency-Key': key }]],
    ['header:Request-Id', (key) => ['POST /a/1', '', { 'request-id': key }]],
    ['$.order', (key) => ['POST /a/1', `{"order":900719925474099${key}}`]],
    ['$.metadata.order', (key) => ['POST /a/1', new URLSearchParams({ 'metadata[order]': key })]],
    ['regex:<no>(.+?)</no>', (key) => ['POST /a/1', `<no>${key}</no>`]],
    ['query:key', (key) => [`POST /a/1?key=${key}`]],
    ['path:id', (key) => [`POST /a/${key}`]],
  ]) {
    it(`replays the first response for the key ${idempotencyKey} until it is reset`, async () => {
      await start({ 'POST /a/:id': { json: variable('id'), idempotencyKey } });
      const responses = [await call(...request('2')), await call(...request('2')), await call(...request('3'))];
      double.reset();
      responses.push(await call(...request('2')));
      assert.deepEqual(
        responses.map(({ body }) => body === responses[0].body),
        [true, true, false, false],
      );
      assert.deepEqual(
        responses.map(({ headers }) => 'idempotent-replayed' in headers),
        [false, true, false, false],
      );
    });
  }

  it('looks up earlier calls by their response or their request', async () => {
    await start({
      'POST /a': { json: { id: variable('id') }, idempotencyKey: true },
      'GET /a': { list: 'POST /a', where: { '$.ref': variable('query:ref') }, json: { data: variable('found') } },
      'GET /a/:id': { find: 'POST /a', where: { '$.id': variable('path:id') } },
    });
    const created = [await json('POST /a', '{"ref":1}'), await json('POST /a', '{"ref":2}')];
    assert.deepEqual(await json('GET /a'), { data: created });
    assert.deepEqual(await json('GET /a?ref=2'), { data: [created[1]] });
    assert.deepEqual(await json('GET /a?ref=3'), { data: [] });
    assert.deepEqual(await json(`GET /a/${created[0].id}`), created[0]);
    assert.equal((await call('GET /a/0')).status, 404);
  });
});

describe('routes and call conditions', () => {
  const refunds = { 'POST /refunds': {} };
  const counting = (condition) => ({ calls: { once: condition } });

  it('are rejected with the cause', () => {
    for (const [message, ...file] of [
      [/not a valid route/, { '/refunds': {} }],
      [/not a valid route/, { 'GET /a/{id}': {} }],
      [/matches the same calls/, { 'GET /a/:x': {}, 'get /a/:y/': {} }],
      [/both "json" and "body"/, { 'GET /a': { json: 1, body: '' } }],
      [/has no route "POST \/b"/, { 'GET /a': { list: 'POST /b' } }],
      [/"where" needs/, { 'GET /a': { where: {} } }],
      [/HTTP does not allow/, { 'GET /a': { headers: { 'a b': 1 } } }],
      [/"header:Idempotency-Key"/, { 'POST /a': { idempotencyKey: 'Idempotency-Key' } }],
      [/"path:id" does not select/, { 'POST /a': { idempotencyKey: 'path:id' } }],
      [/"body.n" does not select/, { 'POST /a': { json: variable('body.n') } }],
      [/"at most one POST \/refunds"/, refunds, counting('one refund')],
      [/matches no route/, refunds, counting('no POST /refund')],
      [/matches no route/, refunds, { noRows: { a: `SELECT ${variable('calls.POST /refund')}` } }],
      [/matches no route/, refunds, counting('no POST /refunds to bank'), { bank: { start: 'node bank.js' } }],
      [/both payments and bank/, refunds, counting('no POST /refunds'), { bank: { routes: refunds } }],
      [/always gets an error/, { 'POST /a': { status: 402 } }, counting('no POST /a')],
      [/must be ":name"/, { 'POST /a/:id': {} }, counting('no POST /a/{id}')],
      [/is not defined/, refunds, counting(`no POST /refunds containing ${variable('order')}`)],
      [
        /counts calls is not valid/,
        refunds,
        { noRows: { a: variable(`calls.POST /refunds containing ${variable('run')}`) } },
      ],
    ])
      assert.throws(() => parse(fileWith(...file)), message);
    const twice = fileWith(refunds, { calls: { once: 'no POST /refunds', again: 'no POST /refunds' } });
    assert.throws(() => parse(twice.replace('again', 'once')), /"once" is defined twice/);
    assert.throws(() => parse(fileWith({ ...refunds, 'PUT /refunds': {} }).replace('PUT', 'POST')), /defined twice/);
  });

  it('can be proposed and accepted', () => {
    const { edits } = acceptProposals({ json: fileWith(refunds, { proposed: counting('no POST /refunds') }) });
    assert.partialDeepStrictEqual(edits[0], { path: ['scenarios', 'one', 'calls', 'once'], value: 'no POST /refunds' });
  });

  it('count only accepted calls, whatever their encoding', () => {
    const call = { method: 'POST', path: '/refunds?to=a%40b', body: { order: '订单', amount: 5 } };
    const replay = { status: 200, headers: { 'idempotent-replayed': 'true' } };
    const deliveries = [{ status: 200, headers: {} }, { status: 404, headers: {} }, replay, null].map((response) => ({
      call: { command: { call, connection: { server: 'payments' } } },
      response,
    }));
    const stage = { trace: { deliveries }, deployment: { config: parse(fileWith(refunds)) } };
    const count = (part) =>
      countedCalls(stage, parseCallFilter(`POST /refunds containing ${part}`), { order: '订单' }).length;
    assert.deepEqual(['a@b', '"amount": 5', 'amount=5', variable('order'), 'other'].map(count), [1, 1, 1, 1, 0]);
  });

  it('parse what they are written from, and overlap if one call matches both', () => {
    const line = (...segments) =>
      fc.array(fc.constantFrom(...segments), { maxLength: 3 }).map((path) => `POST /${path.join('/')}`);
    const route = line('a', 'to', ':id', '*');
    const property = fc.property(
      route,
      route,
      line('a', 'to', '%'),
      fc.nat(9999),
      fc.string({ minLength: 1 }),
      (a, b, sent, max, containing) => {
        assert.deepEqual(parseCallCondition(`at most ${max} ${a} to bank containing ${containing}`), {
          min: 0,
          max,
          route: a,
          service: 'bank',
          containing,
        });
        assert.equal(routesOverlap(a, b), routesOverlap(b, a));
        assert.equal(routesOverlap(a, sent), matchRoute(a, sent) !== undefined);
        if (matchRoute(a, sent) && matchRoute(b, sent)) assert.ok(routesOverlap(a, b));
      },
    );
    fc.assert(property, { seed: 1, numRuns: 500 });
  });
});
