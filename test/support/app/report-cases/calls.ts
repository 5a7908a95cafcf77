/** The cause of a failure that involves calls. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { text } from '../../../../src/common/text/text.ts';
import { fixtureOptions, variable } from '../fixture-service.ts';
import { type Group, remediesIn, scenariosOf } from './group.ts';

const fixture = join(import.meta.dirname, '../../../fixtures/app/call-mistakes');
const start = [process.execPath, `${fixture}.mjs`];
const never = (condition) => ({ noRows: { agree: `SELECT status, h.units FROM orders o, hold h WHERE ${condition}` } });
const agree = never("h.units <> (status = 'accepted')");
const heldOnce = never('h.units > 1');
export const chargedOnce = { calls: { once: 'at most one POST /charges' } };
const post = (route, json = {}, more = {}) => ({ send: `POST /${route}`, json, ...more });
export const retried = (route) => post(route, {}, { retry: true });
const both = (route, json = {}) => post(route, json, { times: 2 });

const routes = {
  'POST /charges': { json: { id: variable('id') }, idempotencyKey: true },
  'GET /charges': { list: 'POST /charges' },
  'POST /refunds/*': {},
};
const env = {
  DATABASE_URL: variable('mariadb.url'),
  STOCK: variable('stock.url'),
  PAY: variable('pay.url'),
  BOT_TOKEN: 'Hidden6path',
  MERCHANT_KEY: 'Hidden7merchant0123456789',
};
const config = {
  start,
  env,
  ready: undefined,
  prepare: [{ sql: `${fixture}.sql` }],
  services: { stock: { start }, pay: { routes } },
};
export const callOptions = (root, scenarios) => fixtureOptions(root, { ...config, scenarios });

const remedyCases = (title, cases): Group => ({
  title,
  everyCase: true,
  options: (root) =>
    callOptions(
      root,
      scenariosOf(
        cases.map(([requests, invariant, faults]) => ({
          together: [requests].flat(),
          ...invariant,
          faults: faults.split(' '),
        })),
      ),
    ),
  check: (verdicts) =>
    assert.deepEqual(
      verdicts.map(remediesIn),
      cases.map((one) => one[3]),
    ),
});

export const callCases: Group[] = [
  remedyCases('finds a cause that is the key, if a call took effect twice', [
    [retried('keyless'), chargedOnce, 'drop-reply crash late-request', 'missingKey'],
    [post('checkFirst'), { ...chargedOnce, after: [post('recover')] }, 'drop-reply', 'missingKey'],
    [post('resend'), chargedOnce, 'drop-reply duplicate', 'duplicateDelivery resentCall'],
    [post('newKey'), chargedOnce, 'drop-reply late-request', 'changedKey'],
    [retried('newId'), chargedOnce, 'drop-reply', 'changedKey'],
    [post('sameKey'), heldOnce, 'drop-reply crash late-request duplicate', 'ignoredKey'],
  ]),

  remedyCases('finds a cause that is the caller’s reaction, if the work was partly done', [
    [
      post('cancel', { path: '/wrapped' }),
      never("h.units > 0 AND status = 'canceled'"),
      'drop-reply crash late-request',
      'unknownCallOutcome',
    ],
    [post('careless'), agree, 'drop-request unavailable', 'ignoredFailure'],
    [post('commitFirst'), agree, 'drop-reply unavailable crash', 'lostCall'],
    [post('callFirst'), agree, 'drop-reply crash', 'lostRecord'],
    [post('compensate', { path: '/release' }), agree, 'late-request', 'lateStep'],
    [post('compensate', { path: '/subtract' }), agree, 'drop-request unavailable', 'emptyCompensation'],
    [post('adjust'), agree, 'late-request', 'lateStep'],
    [
      post('saga'),
      never(`h.units <> ${variable('calls.POST /charges')}`),
      'unavailable crash',
      'interruptedSaga missingCompensation unknownCallOutcome',
    ],
    [post('forward', { path: '/both' }), agree, 'drop-reply crash', 'oneTransaction'],
    [post('unrelated'), agree, 'drop-reply', 'oneTransaction'],
  ]),

  remedyCases('finds a cause that is not a dual write, if the caller chose to cancel', [
    [post('receipt'), never("h.units > 0 AND status = 'canceled'"), 'unavailable', 'unknownCallOutcome'],
    [post('tcc'), never("h.units > 0 AND status = 'canceled'"), 'drop-reply', 'none'],
  ]),

  remedyCases('finds a cause that can be a call, if the query uses a value that an "after" step read', [
    [
      both('askFirst'),
      {
        after: [{ service: 'stock', send: 'GET /held', save: { held: '$.units' } }],
        noRows: { once: `SELECT id FROM orders WHERE ${variable('held')} > 1` },
      },
      'pause',
      'staleLookup',
    ],
  ]),
  remedyCases('finds a cause that is the race, if requests overlapped', [
    [both('lookUp'), chargedOnce, 'pause', 'lookUpThenCreate'],
    [both('askFirst'), heldOnce, 'pause', 'staleLookup'],
    [both('checkFirst'), chargedOnce, 'pause', 'unclaimedWork'],
    [both('forward', { path: '/last' }), heldOnce, 'pause', 'staleCheck'],
    [[post('copy', { units: 1 }), post('copy', { units: 2 })], never('h.units <> o.units'), 'pause', 'reorderedCalls'],
  ]),

  remedyCases('finds a cause that can be a callback, which is not part of the request that led to it', [
    [
      post('payFirst'),
      { noRows: { paid: "SELECT 1 FROM orders WHERE id = 2 AND status = 'new'" } },
      'pause',
      'earlyCallback',
    ],
    [post('topUp'), heldOnce, 'drop-reply', 'repeatedCallback'],
  ]),

  {
    ...remedyCases('has a reaction that does not repeat the fault', [
      [post('resend'), chargedOnce, 'drop-reply'],
      [post('careless'), agree, 'unavailable'],
      [post('compensate', { path: '/release' }), agree, 'late-request'],
      [post('callFirst'), agree, 'crash'],
    ]),
    check(verdicts) {
      const reactions = verdicts.flat().map(({ diagnosis }) => diagnosis.reaction);
      assert.deepEqual(
        [...new Map(reactions.map((one) => [one.en, one])).values()],
        [
          text('A then sent POST /charges again and returned 200.', 'A 随后发送了 POST /charges（重发），返回 200。'),
          text('A then sent UPDATE orders and returned 200.', 'A 随后发送了 UPDATE orders，返回 200。'),
          text(
            'A timed out, then sent POST /release and returned 200. When the delayed POST /reserve arrived, it took effect.',
            'A 等待超时，随后发送了 POST /release，返回 200。延迟的 POST /reserve 到达后生效了。',
          ),
          text('A did not respond.', 'A 没有响应。'),
          text('A then sent ROLLBACK and returned 500.', 'A 随后发送了 ROLLBACK，返回 500。'),
          // The callee crashed at one of its own commands, so the fault does not name the call.
          text(
            'A got no response on POST /reserve, then sent ROLLBACK and returned 500.',
            'A 调用 POST /reserve 时没有收到响应，随后发送了 ROLLBACK，返回 500。',
          ),
        ],
      );
    },
  },
];
