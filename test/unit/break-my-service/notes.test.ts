import assert from 'node:assert/strict';
import fc from 'fast-check';
import { hasOneUser } from '../../../src/break-my-service/search/notes.ts';
import { variable } from '../../support/app/fixture-service.ts';

const send = 'POST /redeem';
const browser = { 'User-Agent': 'Mozilla', 'Sec-Fetch-User': '?1' };

describe("the users of a scenario's requests", () => {
  const forms = {
    'a token': (user, key) => ({
      send,
      headers: { Authorization: `Bearer ${variable(user)}`, 'Idempotency-Key': key },
    }),
    'a cookie': (user, key) => ({ send, headers: { Cookie: `s=${user}` }, json: { toAccount: key } }),
    'a header beside an API key': (user) => ({ send, headers: { 'X-Api-Key': 'shop', 'X-Member': user } }),
    'a path': (user, key) => ({ send: `POST /users/${user}/cards/${key}` }),
    'a query': (user, key) => ({ send: `${send}?access_token=${variable(user)}&card=${key}` }),
    'a form': (user, key) => ({ send, headers: browser, form: { userId: user, card: key } }),
    'a text body': (user, key) => ({ send, body: `card=${key}&customer=${user}` }),
  };
  for (const [name, request] of Object.entries(forms)) {
    it(`are told apart by ${name}`, () => {
      const user = fc.constantFrom('ann', 'bob', 'u_17');
      const agrees = (a, b, key) => hasOneUser([request(a, `${key}`), request(b, `${key + 1}`)]) === (a === b);
      fc.assert(fc.property(user, user, fc.nat(), agrees), { seed: 1 });
    });
  }

  it('are not guessed for one request, anonymous requests or opposite transfers', () => {
    const transfer = (fromAccount, toAccount) => ({ send, json: { fromAccount, toAccount } });
    const anonymous = { send, headers: browser, json: { item: 1 } };
    const scenarios = [[transfer(1, 2)], [anonymous, anonymous], [transfer(1, 2), transfer(2, 1)]];
    assert.deepEqual(scenarios.map(hasOneUser), [false, false, false]);
  });
});
