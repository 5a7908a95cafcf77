import assert from 'node:assert/strict';
import fc from 'fast-check';
import { inferOutcome, looksRefused } from '../../../src/break-my-service/deploy/traffic/outcome.ts';
import { deriveInvariants } from '../../../src/break-my-service/search/proposals/derive.ts';
import { formatAmount, parseAmount } from '../../../src/break-my-service/search/proposals/measures.ts';
import { acceptProposals } from '../../../src/break-my-service/setup/service-file/accept.ts';
import { editJson } from '../../../src/break-my-service/setup/service-file/edit.ts';

/** `states` returns a table's rows after 0, 1 and 2 requests, each as 'id=value id=value'. */
function queriesFor(column, states, { type = 'decimal', most = 2 } = {}) {
  const columns = [
    { table: 't', name: 'id', quoted: 'id', type: 'integer', key: 'primary' },
    { table: 't', name: column, quoted: column, type },
  ];
  const samples = [1, 2, 1, 2].map((count, run) => {
    const rows = states(run).map((state) => state.match(/\S+/g)?.map((row) => row.split('=')) ?? []);
    return { order: [1, 2].slice(0, count), successes: Math.min(count, most), before: rows[0], after: rows[count] };
  });
  return [...new Set(deriveInvariants('t', columns, samples, 'N').map(({ query }) => query.replace(/.* FROM t /, '')))];
}

describe('proposed invariants', () => {
  const twoRows = 'HAVING count(*) NOT BETWEEN N AND 2';
  const cases = {
    'a row that is stored once': [
      'price',
      () => ['', '1=5', '1=5'],
      ['HAVING count(*) NOT BETWEEN 0 AND 1'],
      { most: 1 },
    ],
    'a row for each request': ['price', () => ['', '1=5', '1=5 2=5'], [twoRows]],
    'exact money': [
      'n',
      () => ['1=0.30', '1=0.20', '1=0.10'],
      ['WHERE id = 1 AND n NOT BETWEEN 0.1 AND 0.3 - 0.1 * N'],
    ],
    'a toggle': ['n', () => ['1=7', '1=8', '1=7'], ['HAVING coalesce(sum(n), 0) NOT BETWEEN 7 AND 8']],
    'a transfer': [
      'n',
      () => ['1=9 2=0', '1=0 2=9', '1=0 2=9'],
      ['HAVING coalesce(sum(n), 0) <> 9', ...[1, 2].map((id) => `WHERE id = ${id} AND n NOT BETWEEN 0 AND 9`)],
    ],
    'a row with a random ID': [
      'n',
      (run) => [`${run}=0`, `${run}=1`, `${run}=2`],
      ['HAVING coalesce(sum(n), 0) NOT BETWEEN N AND 2'],
    ],
    'the next number': ['n', () => ['', '1=9', '1=9 2=10'], [twoRows, 'WHERE n = 9 HAVING count(*) > 1']],
    'a pool of rows': [
      'status',
      () => ['1=free 2=free', '1=sold 2=free', '1=sold 2=sold'],
      ["WHERE status = 'free' HAVING count(*) NOT BETWEEN 0 AND 2 - N"],
      { type: 'text' },
    ],
    'a replaced row': ['n', () => ['1=5', '2=5', '3=5'], ['HAVING count(*) > 1']],
    'a random amount': ['n', (run) => ['', `1=${run}`, `1=${run} 2=${run + 9}`], [twoRows]],
    'a version': ['rowVersion', () => ['1=0', '1=1', '1=2'], []],
    'text that needs escaping': ['s', () => ['', "1=a'", "1=a' 2=b'"], [twoRows], { type: 'text' }],
  };
  for (const [name, [column, states, expected, options]] of Object.entries(cases))
    it(`describe ${name}`, () => assert.deepEqual(queriesFor(column, states, options), expected));

  it('keep every digit of an amount', () => {
    const roundTrip = fc.property(fc.bigInt(), (amount) => parseAmount(formatAmount(amount)) === amount);
    fc.assert(roundTrip, { seed: 1 });
    assert.deepEqual(['100', '-0.50', '0'].map(parseAmount).map(formatAmount), ['100', '-0.5', '0']);
  });

  it('recognize a result wrapper, and not the fields of a record', () => {
    const ok = (body) => ({ status: 200, headers: {}, body: JSON.stringify(body) });
    const ruleFor = (...bodies) => inferOutcome(bodies.map(ok))?.success;
    assert.deepEqual(ruleFor({ errno: 0, errmsg: '成功' }), { '$.errno': 0 });
    assert.deepEqual(ruleFor({ code: 1, success: true, data: 4 }), { '$.success': true });
    assert.deepEqual(ruleFor({ jsonrpc: '2.0', id: 1, result: {} }), { '$.error': null });
    assert.deepEqual(inferOutcome([{ status: 200, body: 'success' }]).success, { $: 'success' });
    assert.equal(ruleFor({ id: 1, status: 0 }), undefined);
    assert.equal(ruleFor({ code: 'A1' }, { code: 'B2' }), undefined);
    assert.deepEqual(
      [
        { code: 401, msg: '' },
        { code: 1, msg: '' },
      ]
        .map(ok)
        .map(looksRefused),
      [true, false],
    );
  });

  it('are accepted without replacing an invariant or asking for new proposals', () => {
    const json = JSON.stringify({ scenarios: { s: { noRows: { a: '1' }, proposed: { noRows: { a: '2', b: '3' } } } } });
    const accept = (only) => JSON.parse(editJson(json, acceptProposals({ json }, only).edits)).scenarios.s;
    assert.deepEqual(accept({ name: 'b' }), { noRows: { a: '1', b: '3' }, proposed: { noRows: { a: '2' } } });
    assert.deepEqual(accept(), { noRows: { a: '1', 'a (2)': '2', b: '3' } });
  });
});
