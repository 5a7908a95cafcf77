/** Hints are never run, so the SQL that they quote must be the SQL of the solution, which is. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import { catalogueOf } from '../../../../src/course/catalogue.ts';
import { labs } from '../../../../src/labs/index.ts';

const catalogue = await catalogueOf(labs);
const quotedSql = /(['"`])((?:INSERT INTO|UPDATE|DELETE FROM|SELECT) [\s\S]*?)\1/g;
const normalized = (sql: string): string => sql.replace(/\$\d+/g, '$').replace(/\s+/g, ' ').trim();
const statementsIn = (code: string): string[] =>
  [...code.replace(/```sql\n([^`]*)```/g, '`$1`').matchAll(quotedSql)].flatMap(([, , sql]) =>
    sql.split(';').map(normalized).filter(Boolean),
  );

/** Returns the statements that a hint quotes but the solution lacks. An ellipsis stands for any text. */
function untestedSql(hint: string, solution: string): string[] {
  const tested = statementsIn(solution);
  return statementsIn(hint).filter((sql) => {
    const pattern = new RegExp(`^${sql.split('…').map(RegExp.escape).join('.*')}$`);
    return !tested.some((one) => pattern.test(one));
  });
}

describe('the SQL in hints', () => {
  it('may be abbreviated, but may not silently omit a clause', () => {
    const solution = "query('INSERT INTO parked VALUES ($1, true) ON CONFLICT DO NOTHING')";
    assert.deepEqual(untestedSql('Run `INSERT INTO parked VALUES (…) ON CONFLICT DO NOTHING`.', solution), []);
    assert.equal(untestedSql('Run `INSERT INTO parked VALUES (…, true)`.', solution).length, 1);
    assert.equal(untestedSql('```sql\nINSERT INTO parked VALUES ($1, true)\n```', solution).length, 1);
  });

  for (const { id, exercise } of labs) {
    it(`of ${id} appears in the solution`, () => {
      const solution = readFileSync(join(labsFolder, exercise.solution), 'utf8');
      const hints = catalogue.find((lab) => lab.id === id).exercise.hints.flatMap(Object.values);
      assert.deepEqual(
        hints.flatMap((hint) => untestedSql(hint, solution)),
        [],
      );
    });
  }
});
