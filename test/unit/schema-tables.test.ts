import { readFileSync } from 'node:fs';
import { replaceSection } from '../../scripts/generate/generated-sections.ts';
import { schemaTables } from '../../scripts/generate/schema-tables.ts';
import { keepGolden, sameAsGolden } from '../support/golden.ts';

describe('the tables of the manual', () => {
  for (const [file, tables] of Object.entries(schemaTables)) {
    it(`in ${file} say what the schemas say`, () => {
      const before = readFileSync(file, 'utf8');
      const now = Object.entries(tables).reduce((page, [name, table]) => replaceSection(page, name, table), before);
      keepGolden(file, now);
      sameAsGolden(file, now, before);
    });
  }
});
