import assert from 'node:assert/strict';
import fc from 'fast-check';
import { type SqlDialect, withoutLiterals } from '../../../../src/common/sql/tokens.ts';

/** The generated SQL uses the marker characters 'Z' and '7' only inside literals and comments. */
const content = fc
  .array(fc.constantFrom('Z', 'Z', ' ', "'", '"', '`', '\\', '$', '$$', '--', '#', '/*', '*/', '\n', '\r', '中'))
  .map((parts) => `${parts.join('')}Z`);
const doubled = (value: string, quote = "'"): string => quote + value.replaceAll(quote, quote + quote) + quote;
const escaped = (value: string, quote = "'"): string => quote + value.replace(/['"\\]/g, '\\$&') + quote;
const inComment = (value: string): string => value.replaceAll('*', '');

type Form = (value: string) => string;
const common: Form[] = [
  doubled,
  escaped,
  (value) => doubled(`${value}\\`),
  (value) => `N${doubled(value)}`,
  (value) => `/* ${inComment(value)} */`,
  ...["x'77'", '0x7F7', '7.7e-7', '.7', '-7', 'stock', 'a$b$'].map((token) => () => token),
];
const forms: Record<SqlDialect, Form[]> = {
  postgres: [
    ...common,
    (value) => `E${escaped(value)}`,
    (value) => `e${escaped(value)}\n${escaped(value)}`,
    (value) => `U&${doubled(value)}`,
    (value) => `date${doubled(`${value}\\`)}`,
    (value) => `$tag$${value}$tag$`,
    (value) => `$$${value.replaceAll('$', '')}$$`,
    (value) => `/* Z /* ${inComment(value)} */ Z */`,
    (value) => `--${value.replace(/[\r\n]/g, '')}\r`,
    ...[`"it's ""a"" --name"`, '$1', '#', '7_777'].map((token) => () => token),
  ],
  mariadb: [
    ...common,
    (value) => doubled(value, '"'),
    (value) => escaped(value, '"'),
    (value) => `_utf8mb4${escaped(value)}`,
    (value) => `7--${doubled(value)}`,
    (value) => `/*! ${doubled(value)} */`,
    (value) => `/* /* ${inComment(value)} */`,
    (value) => `#${value.replaceAll('\n', '')}\n`,
    (value) => `-- ${value.replaceAll('\n', '')}\n`,
    () => "`it's ``a`` #name`",
  ],
};

describe('withoutLiterals', () => {
  for (const dialect of ['postgres', 'mariadb'] as const) {
    it(`leaves no part of a ${dialect} literal or comment, wherever the statement is truncated`, () => {
      const token = fc.tuple(fc.constantFrom(...forms[dialect]), content).map(([form, value]) => form(value));
      const property = fc.property(
        fc.array(token),
        fc.constantFrom(' ', ',', '='),
        fc.nat(),
        (tokens, separator, cut) => {
          const sql = `SELECT ${tokens.join(separator)}`;
          assert.match(withoutLiterals(sql, dialect), /^SELECT[^Z7]*$/);
          assert.doesNotMatch(withoutLiterals(`${sql.slice(0, cut % sql.length)}…`, dialect), /[Z7]/);
        },
      );
      fc.assert(property, { seed: 1, numRuns: 3000 });
    });
  }

  it('keeps identifiers, parameters and structure', () => {
    assert.equal(
      withoutLiterals(
        `UPDATE "T 1" SET a2 = E'it\\'s', b = $x$'$x$, c = true WHERE id = $1 AND n > 5 -- why`,
        'postgres',
      ),
      'UPDATE "T 1" SET a2 = ?, b = ?, c = ? WHERE id = $1 AND n > ?',
    );
    assert.equal(withoutLiterals("SELECT `a`, \"b\", 'c''d' FROM t # why", 'mariadb'), 'SELECT `a`, ?, ? FROM t');
  });

  it('drops the rest of a statement whose meaning depends on a server setting', () => {
    assert.equal(withoutLiterals("SELECT 'a\\', 'b' FROM t", 'postgres'), 'SELECT …');
  });
});
