import assert from 'node:assert/strict';
import fc from 'fast-check';
import { effectOf, leavesTransactionOpen } from '../../src/common/run-model/command-classification.ts';
import { analyze } from '../../src/common/sql/analyze.ts';
import { matchesPhrase, statementPhrase } from '../../src/common/sql/predicates.ts';
import { CrashPoints } from '../../src/servers/instrumentation/crash-points.ts';

function pauses(words: string, args: readonly string[], operation = 'postgres.query'): boolean {
  const points = new CrashPoints(() => {});
  points.arm(0, { words, nth: 1 });
  const command = { operation, args, service: 'db', words: '', parent: 0, during: 'pay', line: undefined };
  return points.at({ ...command, side: 'before' }) !== undefined;
}

describe('matching SQL by meaning', () => {
  for (const [words, sql, expected] of [
    ['commit', '/* done */ end', true],
    ['commit', 'INSERT INTO t VALUES (1); COMMIT', true],
    ['commit', "COMMIT PREPARED 'a'", true],
    ['commit', 'BEGIN ISOLATION LEVEL READ COMMITTED', false],
    ['commit', "SELECT CASE WHEN a THEN '; commit' END", false],
    ['commit prepared', 'COMMIT', false],
    ['begin', 'START TRANSACTION', true],
    ['prepare', 'SELECT gid FROM pg_prepared_xacts', false],
    ['update account', 'UPDATE account_log SET a = 1', false],
    ['update account', 'INSERT INTO account VALUES (1) ON CONFLICT (id) DO UPDATE SET a = 1', true],
    ['update account', 'MERGE INTO account USING t ON true WHEN MATCHED THEN UPDATE SET a = 1', true],
    ['into charge', 'INSERT INTO"charge"(id) VALUES (1)', true],
  ] as const) {
    it(`${expected ? 'finds' : 'does not find'} '${words}' in ${sql}`, () =>
      assert.equal(pauses(words, [sql]), expected));
  }

  it('understands MariaDB comments and quotes', () => {
    assert.ok(pauses('update account', ["# Ann's\nUPDATE `shop`.`account` SET a = 1"], 'mariadb.query'));
  });

  it('searches parameters and other commands for plain text', () => {
    assert.ok(pauses('order-1', ['SELECT $1', 'order-1']));
    assert.ok(pauses('commit', ['state', 'committed'], 'redis.set'));
    assert.ok(!pauses('commit', ['SELECT $1', 'commit']));
  });

  it('classifies statements regardless of comments and synonyms', () => {
    assert.equal(analyze('-- pay\nWITH a AS (SELECT 1) UPDATE t SET b = 1', 'postgres').verb, 'UPDATE');
    const statements = ['start transaction;', "/* (x) */ SELECT 'for';", 'WITH a AS (DELETE FROM t) SELECT 1'];
    assert.deepEqual(
      statements.map((sql) => effectOf('postgres.query', sql)),
      ['none', 'reads', 'writes'],
    );
    const open = ['ROLLBACK TO s', "SELECT 'a; b'", '/**/ ABORT'].map((sql) => leavesTransactionOpen(sql, true));
    assert.deepEqual(open, [true, true, false]);
  });

  it('finds a write however it is spelled, but not in comments or literals', () => {
    const spelling = fc.record({
      action: fc.constantFrom('UPDATE', 'INSERT INTO', 'DELETE FROM'),
      table: fc.stringMatching(/^t[a-z_]{0,8}$/),
      gap: fc.constantFrom(' ', '\n\t', " /* update decoy; /* ' */ */ ", ' -- update decoy\n'),
      schema: fc.constantFrom('', 'public.', '"my;schema" . '),
      quoted: fc.boolean(),
      lower: fc.boolean(),
      nested: fc.boolean(),
    });
    const property = fc.property(spelling, ({ action, table, gap, schema, quoted, lower, nested }) => {
      const name = schema + (quoted ? `"${table}"` : table.toUpperCase());
      const keywords = (lower ? action.toLowerCase() : action).split(' ');
      const write = ['', ...keywords, name, "AS a RETURNING 'update decoy', $$; commit$$"].join(gap);
      const sql = nested ? `WITH w AS (${write}) SELECT 1` : write;
      assert.equal(statementPhrase(analyze(sql, 'postgres')), `${action} ${table}`);
      const phrases = [`${action} ${table}`, `${action} ${table}s`, 'update decoy', 'commit'];
      assert.deepEqual(
        phrases.map((phrase) => pauses(phrase, [sql])),
        [true, false, false, false],
      );
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it('never rejects the phrase that it derived, even from malformed SQL', () => {
    const token = fc.constantFrom(...'with update end insert into t ( ) ; " \' /* */ -- $$ . `'.split(' '));
    const property = fc.property(fc.array(fc.oneof(token, token, fc.string())), (tokens) => {
      const sql = analyze(tokens.join(' '), 'postgres');
      assert.notEqual(matchesPhrase(sql, statementPhrase(sql)), false);
    });
    fc.assert(property, { seed: 1, numRuns: 500 });
  });
});
