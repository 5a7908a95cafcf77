import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { splitScript } from '../../src/common/sql/script.ts';
import { migrationFiles } from '../../src/servers/scripts/migrations.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

const pieces = [
  ...`;'"\`\\\n\r#()a 图`,
  '$$',
  '/*',
  '/*!',
  '*/',
  '-- ',
  '\nDELIMITER ',
  '\n-- +goose Down\n',
  'COPY t FROM stdin;',
  '\n\\.\n',
];
const noise = fc.array(fc.constantFrom(...pieces), { maxLength: 20 }).map((parts) => parts.join(''));
const escaped = (value: string): string => value.replace(/['\\]/g, '\\$&');
const forms = {
  postgres: [
    (value) => `SELECT '${value.replaceAll("'", "''")}' AS a$b$`,
    (value) => `SELECT E'${escaped(value)}' /* /* ; */ ' */`,
    (value) => `DO $x$${value}$x$`,
    (value) => `CREATE RULE "${value.replaceAll('"', '""')}" AS ON INSERT TO t DO (SELECT 1; SELECT 2)`,
    () => 'CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT CASE WHEN true THEN 1 END; END',
  ],
  mariadb: [
    (value) => `SELECT 1--1, # ';\n'${escaped(value)}'`,
    (value) => `/*!50001 SELECT '${escaped(value)}' */`,
    (value) => `SELECT \`${value.replaceAll('`', '``')}\``,
  ],
};

describe('a SQL script', () => {
  for (const [dialect, makers] of Object.entries(forms)) {
    it(`is split into its exact ${dialect} statements and their lines`, () => {
      const part = fc.tuple(
        fc.constantFrom('', '\r\n', "-- ';\n", '/* ;\n */', ';'),
        fc.constantFrom(...makers),
        noise,
      );
      const property = fc.property(fc.array(part), (parts) => {
        let script = '';
        const expected = parts.map(([gap, make, value]) => {
          const line = (script + gap).split('\n').length;
          script += `${gap}${make(value)};`;
          return [make(value), line];
        });
        assert.deepEqual(
          [...splitScript(script, dialect)].map(({ sql, line }) => [sql, line]),
          expected,
        );
      });
      fc.assert(property, { seed: 1 });
    });

    it(`always advances through malformed ${dialect} text`, () => {
      const advances = (script) => splitScript(script, dialect).every(({ sql }) => sql !== '' && script.includes(sql));
      fc.assert(fc.property(noise, advances), { seed: 1, numRuns: 500 });
    });
  }

  it('loses the down part of a migration, even after a missing semicolon', () => {
    const script = '-- migrate:up\nSELECT 1\n-- migrate:down\nSELECT 2;\n-- migrate:up\nSELECT /* a */ 3';
    assert.deepEqual(
      [...splitScript(script, 'postgres')].map(({ head }) => head),
      ['SELECT 1', 'SELECT 3'],
    );
  });

  it('is outlined in a small heap, even with a statement for each row', () => {
    const program = `import { outlineOf } from '${import.meta.resolve('../../src/common/sql/script-outline.ts')}';
      const row = (_, id) => \`INSERT INTO item (id, name, price, stock) VALUES (\${id}, 'Item \${id}', 12.50, 100);\`;
      const script = \`CREATE TABLE item (id int REFERENCES shop); \${Array.from({ length: 40_000 }, row).join('')}\`;
      const { creates, fills, needs } = outlineOf(\`\${script} REPLACE  INTO /* a */ tag VALUES (1)\`, 'mariadb');
      console.log(JSON.stringify([creates, fills, needs]));`;
    const output = execFileSync(process.execPath, ['--max-old-space-size=32', '--input-type=module', '-e', program]);
    assert.deepEqual(JSON.parse(String(output)), [['item'], ['item', 'tag'], ['tag', 'shop']]);
  }).timeout(30_000);
});

describe('a folder of migrations', () => {
  const folder = scratchFolder();
  for (const [tool, ordered, ignored] of [
    [
      'Flyway',
      ['z/V1__a.sql', 'V1_1__a.sql', 'V1.2__a.sql', 'V1.10__a.sql', 'V10__a.sql', 'R__a.sql', 'afterMigrate.sql'],
      ['U1__a.sql'],
    ],
    ['Flyway with a baseline', ['B2__a.sql', 'V3__a.sql'], ['V1__a.sql', 'V2__a.sql']],
    ['golang-migrate', ['2_a.up.sql', '10_a.up.sql'], ['2_a.down.sql']],
    ['goose', ['002_a.sql', '003_add_drop_down.sql'], ['README.md']],
    ['Prisma', ['0_init/migration.sql', '20240101000000_a/migration.sql'], ['0_init/down.sql', 'migration_lock.toml']],
  ]) {
    it(`is ordered as in ${tool}`, async () => {
      for (const file of [...ignored, ...ordered]) await folder.write(file, '');
      assert.deepEqual(await migrationFiles(folder.path('.')), ordered);
    });
  }
});
