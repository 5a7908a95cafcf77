import assert from 'node:assert/strict';
import fc from 'fast-check';
import { namedIn } from '../../../src/break-my-service/deploy/data/table-changes.ts';
import { parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { replaceTables } from '../../../src/common/sql/qualified-tables.ts';
import { resolved } from '../../support/app/fixture-service.ts';

const replaced = (sql: string) =>
  replaceTables(sql, 'postgres', async ([database]) => (database === 'db' ? '#' : undefined));

describe("services' own databases", () => {
  it('are recognized only where a query names a table', async () => {
    for (const [sql, expected = sql] of [
      ['SELECT 1 FROM DB . T LEFT JOIN "db"."U" u USING (id)', 'SELECT 1 FROM # AS "t"   LEFT JOIN # u USING (id)'],
      ['SELECT 1 FROM (db.t a JOIN b ON f(1, db.t)), db.u AS c', 'SELECT 1 FROM (# a JOIN b ON f(1, db.t)), # AS c'],
      ['SELECT db.t.* FROM t, db.t', 'SELECT "db.t".* FROM t, # AS "db.t"'],
      ['SELECT 1 FROM (SELECT 1, db.t FROM db) a ORDER BY 1, db.t'],
      [`SELECT 'FROM db.t' FROM other.t WHERE 1 IS DISTINCT FROM db.t -- FROM db.t`],
    ])
      assert.equal(await replaced(sql), expected);
  });

  it('leave any other text unchanged', async () => {
    const part = fc.constantFrom(...' FROM | JOIN |x.db.t| |a|.|,|(|)|"|\'|--|\n|表'.split('|'));
    const sql = fc.array(part, { size: 'medium' }).map((parts) => parts.join(''));
    await fc.assert(
      fc.asyncProperty(sql, async (one) => (await replaced(one)) === one),
      { seed: 1 },
    );
  });

  it('keep tables with the same name apart, so that an unused one is noticed', () => {
    const app = { config: resolved({ services: { stock: { database: 'stock-db' } } }, '.', ['mysql']) };
    const named = (query: string, service?: string) =>
      namedIn(app, { query, service }, { tables: ['item', 'stock-db.item', 'other'], derived: [] }).tables;
    assert.deepEqual(named('SELECT * FROM item'), ['item']);
    assert.deepEqual(named('SELECT item.id FROM `stock-db`.item'), ['stock-db.item']);
    assert.deepEqual(named('SELECT * FROM item', 'stock'), ['stock-db.item']);
    assert.deepEqual(named('SELECT * FROM item, main.item', 'stock'), ['item', 'stock-db.item']);
  });

  it('must have valid names and belong to a listed service', () => {
    const parse = (database: string, scenario = {}) => {
      const scenarios = { one: { together: [{ send: 'GET /' }], ...scenario } };
      const json = JSON.stringify({ start: 'node', services: { stock: { start: 'node', database } }, scenarios });
      return parseApp('/', { file: 'app.json', json });
    };
    assert.deepEqual(parse('stock-db').servers, ['postgres']);
    for (const name of ['mysql', 'a/b']) assert.throws(() => parse(name), /cannot be the name/);
    for (const scenario of [
      { noRows: { a: { query: 'SELECT 1', service: 'db' } } },
      { before: [{ sql: 'a', service: 'db' }] },
    ])
      assert.throws(() => parse('db', scenario), /no entry "db"/);
  });
});
