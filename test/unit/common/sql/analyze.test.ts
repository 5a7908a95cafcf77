import assert from 'node:assert/strict';
import fc from 'fast-check';
import { type Analysis, analyze, analyzeShape } from '../../../../src/common/sql/analyze.ts';
import { tokenize } from '../../../../src/common/sql/tokens.ts';
import { sqlCases, summarizeSql } from '../../../support/servers/sql-cases.ts';

const seeded = { seed: 65, numRuns: 300 };
const dialects = fc.constantFrom('postgres', 'mariadb');

describe('the SQL analyzer', () => {
  for (const [source, cases] of Map.groupBy(sqlCases, (one) => one.source)) {
    it(`classifies the statements from ${source}`, () => {
      assert.deepEqual(
        cases.map(({ sql, dialect }) => [sql, summarizeSql(sql, dialect)]),
        cases.map(({ sql, expected }) => [sql, expected]),
      );
    });
  }

  it('finds the tables and the lock in generated statements, however they are spelled', () => {
    const { query } = fc.letrec((tie) => ({
      source: fc.oneof(
        { maxDepth: 3 },
        fc.constantFrom('a', 'b', 'c').map((name) => ({ sql: `<${name}>`, reads: [name] })),
        tie('query').map(({ sql, reads }) => ({ sql: `( ${sql} ) AS x`, reads })),
      ),
      query: fc
        .tuple(
          fc.constantFrom('*', 'extract( day FROM d ) , e', 'd IS DISTINCT FROM e', "replace( d , ';(' )", 'x.from d'),
          fc.array(tie('source'), { minLength: 1, maxLength: 2 }),
          fc.constantFrom(' , ', ' CROSS JOIN '),
          fc.constantFrom('', ' ORDER BY d , e'),
        )
        .map(([columns, sources, join, order]) => ({
          sql: `SELECT ${columns} FROM ${sources.map(({ sql }) => sql).join(join)}${order}`,
          reads: sources.flatMap(({ reads }) => reads),
        })),
    }));
    const spelling = fc.record({
      query,
      form: fc.constantFrom(
        ['% FOR UPDATE', 'SELECT % lock:update'],
        ['INSERT INTO <t> ( d , e ) %', 'INSERT writes:t %'],
        ['UPDATE <t> SET d = 1 , e = ( % )', 'UPDATE writes:t %'],
        ['WITH w ( d ) AS ( % ) DELETE FROM <t> WHERE d IN ( SELECT d FROM w )', 'DELETE writes:t %'],
      ),
      dialect: dialects,
      gap: fc.constantFrom(' ', '\n\t', "/* update decoy; ' */", ' -- from decoy\n'),
      name: fc.constantFrom('$1', '"$1"', 'shop . $1', '"my;shop"."$1"'),
      lower: fc.boolean(),
    });
    const property = fc.property(spelling, ({ query, form: [template, summary], dialect, gap, name, lower }) => {
      const sql = `BEGIN ; ${template.replace('%', query.sql)} ; COMMIT`
        .replace(/<(\w)>/g, dialect === 'mariadb' ? name.replaceAll('"', '`') : name)
        .replaceAll(' ', gap);
      const expected = summary.replace('%', `reads:${[...new Set(query.reads)].sort()}`);
      assert.equal(
        summarizeSql(lower ? sql.toLowerCase() : sql, dialect),
        `BEGIN step:begin; ${expected}; COMMIT step:commit`,
      );
    });
    fc.assert(property, seeded);
  });

  it('never finds a write in a truncated read', () => {
    const reads = fc.constantFrom(...sqlCases.filter(({ expected }) => !expected.includes('writes:')));
    const property = fc.property(reads, fc.nat(), ({ sql, dialect }, length) => {
      assert.doesNotMatch(summarizeSql(`${sql.slice(0, length % sql.length)}…`, dialect), /writes:/);
    });
    fc.assert(property, seeded);
  });

  it('accepts malformed text, and loses none of it', () => {
    const token = fc.constantFrom(...'with as delete from using set t , ( ) ; " \' \\ /* */ -- $$ . `'.split(' '));
    const property = fc.property(fc.array(fc.oneof(token, token, fc.string())), dialects, (parts, dialect) => {
      const sql = parts.join(' ');
      assert.equal(
        tokenize(sql, dialect)
          .map(({ text }) => text)
          .join(''),
        sql,
      );
      for (const { text } of analyze(sql, dialect).statements) assert.ok(sql.includes(text));
    });
    fc.assert(property, seeded);
  });

  it('analyzes the shape of a statement as it does the statement', () => {
    const withoutText = (analysis: Analysis): object[] => analysis.statements.map((one) => ({ ...one, text: '' }));
    const piece = fc.constantFrom(
      ...`'|'|'a 1'|"|"t 1"|\`|\`t 1\`|\\|/*|*/|/* 1 */|/*!|M|/|*|-|--|#|\n|$|$1|$a1$|7|12|.|e|x|+|é|t|;| | `.split(
        '|',
      ),
      ...['SET autocommit = ', "SET transaction_isolation = 'serializable'", " ISOLATION = 'serializable'", 'UPDATE '],
    );
    const generated = fc.array(piece, { maxLength: 12, size: 'max' }).map((pieces) => pieces.join(''));
    const property = fc.property(generated, dialects, (sql, dialect) => {
      assert.deepEqual(withoutText(analyzeShape(sql, dialect)), withoutText(analyze(sql, dialect)));
    });
    fc.assert(property, { ...seeded, numRuns: 2000, examples: sqlCases.map(({ sql, dialect }) => [sql, dialect]) });
  });

  it('shares one analysis among statements that differ in their literals and comments', () => {
    const shape = (id: number): Analysis =>
      analyzeShape(`/* trace ${id} */ UPDATE \`t1\` SET a = 'user ${id}', b = ${id}.5 WHERE id = ${id}`, 'mariadb');
    assert.equal(shape(1), shape(234));
  });

  it('takes the main table from the first item of the outer FROM clause', () => {
    const sql = 'SELECT (SELECT 1 FROM cart) FROM (SELECT * FROM stock LIMIT 2) s JOIN orders ON true';
    assert.equal(analyze(sql, 'postgres').table, 'stock');
  });

  it('handles deep nesting without recursion', () => {
    assert.equal(analyze(`${'SELECT ('.repeat(20_000)}SELECT 1 FROM t`, 'postgres').table, 't');
  });
});
