import assert from 'node:assert/strict';
import fc from 'fast-check';
import { toAppRequest } from '../../../src/break-my-service/setup/init/requests/request.ts';
import { Recording } from '../../../src/break-my-service/setup/recording/recording.ts';
import { mapFields } from '../../../src/break-my-service/setup/recording/request-values.ts';
import { alignedWith, sentBy } from '../../../src/break-my-service/setup/recording/variants.ts';
import { endpointOf } from '../../../src/break-my-service/setup/service-file/endpoints.ts';
import { parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { variable } from '../../support/app/fixture-service.ts';

const tokenOf = (name) => `${name}-9fK2mQ7xL0pZ4vB8nR3t`;

function shop() {
  const recording = new Recording();
  const add = (request, body = {}, { used = [], inserted = [], headers = {} } = {}) => {
    const response = { headers, body: typeof body === 'string' ? body : JSON.stringify(body) };
    return recording.add({
      request,
      response,
      succeeded: () => true,
      used: [...used, ...inserted],
      changed: inserted,
      inserted,
      stored: [],
    });
  };
  const logIn = (name) => {
    add({ send: 'POST /login', json: { username: name, password: 'made-up' } }, { token: tokenOf(name) });
    return (send, json, ...rest) =>
      add({ send, headers: { Authorization: `Bearer ${tokenOf(name)}` }, ...(json && { json }) }, ...rest);
  };
  return { recording, add, logIn };
}

describe('a recording', () => {
  it('links a new ID, but not an equal quantity or the ID of seed data', () => {
    const ann = shop().logIn('ann');
    ann('GET /goods', undefined, [{ id: 1 }], { used: ['goods'] });
    ann('POST /addresses', {}, { data: 1 }, { inserted: ['address'] });
    const { step, user } = ann(
      'POST /orders',
      { addressId: 1, goodsId: 1, quantity: 1 },
      {},
      { used: ['goods', 'address'] },
    );
    assert.equal(user, 'ann');
    assert.deepEqual(step, {
      send: 'POST /orders',
      headers: { Authorization: `Bearer ${variable('ann_token')}` },
      json: { addressId: variable('ann_addressId'), goodsId: 1, quantity: 1 },
    });
  });

  it('does not take a repeated ID for an issued one', () => {
    const { logIn } = shop();
    const [ann, bob] = [logIn('ann'), logIn('bob')];
    ann('POST /coupons/2/claim', undefined, {}, { inserted: ['coupon_history'] });
    ann('POST /orders', { couponId: 2 }, { couponId: 2 }, { inserted: ['orders'], used: ['coupon_history'] });
    assert.deepEqual(bob('POST /orders', { couponId: 2 }).step.json, { couponId: 2 });
  });

  it('gives a cookie to the user who last logged in with it, and finds a token in a page', () => {
    const { add, recording } = shop();
    add({ send: 'GET /login' }, `<input name="_csrf" value="${tokenOf('c')}">`, {
      headers: { 'set-cookie': ['sid=s1; Path=/'] },
    });
    const headers = { Cookie: 'sid=s1' };
    const users = ['ann', 'bob'].map((username) => {
      const { uses } = add({ send: 'POST /login', headers, form: { username, password: 'x', _csrf: tokenOf('c') } });
      assert.deepEqual(
        uses.map(({ selector }) => selector.slice(0, 30)),
        ['cookie:sid', 'regex:input name="_csrf" value'],
      );
      return add({ send: 'POST /cart', headers }).user;
    });
    assert.deepEqual(
      [users, recording.users],
      [
        ['ann', 'bob'],
        ['ann', 'bob'],
      ],
    );
  });

  it('tells users apart without a login, and never names one after a credential', () => {
    const { add } = shop();
    assert.equal(add({ send: 'POST /orders', json: { customer: 'ann' } }).user, 'ann');
    assert.equal(add({ send: 'POST /orders', headers: { 'X-Api-Key': 'letmein' } }).user, 'user1');
    assert.equal(add({ send: 'POST /orders' }).user, 'guest');
  });

  it("points one user's cancellation at the order that another pays", () => {
    const { logIn } = shop();
    const [pay, cancel] = [
      ['ann', 'pay', 1],
      ['bob', 'cancel', 2],
    ].map(([name, verb, id]) => {
      const send = logIn(name);
      send('POST /orders', {}, { id }, { inserted: ['orders'] });
      return send(`POST /orders/${id}/${verb}`, undefined, {}, { used: ['orders'] });
    });
    const { step, uses } = sentBy(alignedWith(cancel, pay), pay);
    assert.deepEqual(step, { ...pay.step, send: pay.step.send.replace('pay', 'cancel') });
    assert.deepEqual(new Set(uses), new Set(pay.uses));
  });

  it('skips a login with a wrong password', () => {
    const { add, logIn, recording } = shop();
    add({ send: 'POST /login', json: { username: 'ann', password: 'wrong' } }, { code: 7 });
    logIn('ann')('POST /cart');
    assert.deepEqual(recording.loginOf('ann'), [recording.steps[1]]);
  });

  it('gives an idempotency key a new value in each run', () => {
    const key = '3f2b8c1e-7a4d-4e9b-9c55-';
    const { step } = shop().add({ send: 'POST /pay', headers: { 'Idempotency-Key': `${key}0123456789ab` } });
    assert.deepEqual(step.headers, { 'Idempotency-Key': key + variable('run') });
  });

  it("links the user's ID in a header to the login", () => {
    const { add } = shop();
    add({ send: 'POST /login', json: { username: 'ann', password: 'x' } }, { id: 3, token: tokenOf('ann') });
    const { step } = add({ send: 'POST /cart', headers: { Token: tokenOf('ann'), 'Shop-User': '3' } });
    assert.deepEqual(step.headers, { Token: variable('ann_token'), 'Shop-User': variable('ann_userId') });
  });

  it('separates GraphQL operations', () => {
    assert.equal(
      endpointOf({ send: 'POST /graphql?x=1', json: { query: 'mutation Pay($id: ID!) { paid: payOrder(id: $id) }' } }),
      'POST /graphql payOrder',
    );
  });

  it('changes nothing in a request that has no links', () => {
    const words = fc.string({ unit: fc.constantFrom(...'ab1 ,;=&"<>{}$%/+中') });
    fc.assert(
      fc.property(words, words, fc.jsonValue({ maxDepth: 2 }), (query, value, json) => {
        const headers = [
          ['Cookie', `a=${value}`],
          ['X-Any', value],
          ['Content-Type', 'application/json'],
        ];
        const request = toAppRequest({
          method: 'POST',
          url: `/a?b=${encodeURIComponent(query)}`,
          headers,
          body: JSON.stringify({ value, json }),
        });
        assert.equal(JSON.stringify(mapFields(request, () => undefined)), JSON.stringify(request));
      }),
      { seed: 1, numRuns: 200 },
    );
  });
});

describe('the users of a service file', () => {
  const users = {
    ann: {
      login: [{ send: 'POST /login', save: { token: '$' } }],
      headers: { Token: variable('token') },
      steps: { buy: { send: 'POST /buy', save: { id: '$' } } },
    },
  };
  const parse = (scenario, more = users) =>
    parseApp('.', {
      file: 'app.json',
      json: JSON.stringify({ start: 'x', servers: ['redis'], users: more, scenarios: { scenario } }, null, 1),
    });

  it('log in once, and their steps both prepare and race', () => {
    const { before, together } = parse({ before: ['ann: buy'], together: ['ann: buy'] }).config.scenarios.scenario;
    assert.deepEqual(
      before.map(({ send }) => send),
      ['POST /login', 'POST /buy'],
    );
    assert.deepEqual(together, [{ name: 'ann: buy', send: 'POST /buy', headers: users.ann.headers }]);
  });

  it('get errors at the place that must change', () => {
    assert.throws(() => parse({ together: ['ann: sell'] }), /app.json:32:\d+: the step "ann: sell" is not defined/);
    const steps = { buy: { send: `POST /${variable('other')}` } };
    assert.throws(() => parse({ together: ['ann: buy'] }, { ann: { steps } }), /app.json:10:\d+: the variable/);
  });
});
