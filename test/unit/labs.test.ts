import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { labs } from '../../src/labs/index.ts';

describe('lab tracks', () => {
  for (const track of new Set(labs.map((lab) => lab.track))) {
    it(`${track}: has a test file that runs its labs on real servers`, () => {
      assert.ok(existsSync(`test/labs/course/${track}.test.ts`), `there is no test/labs/course/${track}.test.ts`);
    });
  }
});

describe('lab data annotations', () => {
  for (const { id, meanings, services } of labs) {
    if (!meanings) continue;
    it(`${id}: refer only to existing tables and columns`, () => {
      const schema = services.map(({ content = '' }) => content).join('\n');
      const columns = (table: string): string => {
        const created = new RegExp(`CREATE TABLE (?:IF NOT EXISTS )?${table} \\(([^;]*)`).exec(schema)?.[1] ?? '';
        const added = [...schema.matchAll(new RegExp(`ALTER TABLE ${table} ADD COLUMN ([^;]*)`, 'g'))];
        return [created, ...added.map(([, column = '']) => column)].join('\n');
      };
      const { branches = [], setAside = [], notices = [] } = meanings;
      const named = [
        ...branches.flatMap(({ table, transaction, state }) => [
          [table, transaction],
          [table, typeof state === 'string' ? transaction : state.column],
        ]),
        ...setAside.map(({ table, column }) => [table, column]),
        ...notices.flatMap(({ table, state, tries, problem }) => [state, tries, problem].map((one) => [table, one])),
      ];
      for (const [table = '', column = ''] of named) {
        assert.match(columns(table), new RegExp(`\\b${column} \\w`), `${table} has no ${column}`);
      }
    });
  }
});
