import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { replaceSection } from '../../scripts/generate/generated-sections.ts';
import { readModules } from '../../scripts/generate/module-declarations.ts';
import { moduleSection } from '../../scripts/generate/pattern-reference.ts';
import { schemaTables } from '../../scripts/generate/schema-tables.ts';
import { type Command, commands } from '../../src/cli/arguments/command-definitions.ts';
import { globalOptions } from '../../src/cli/arguments/shared-options.ts';
import { settingKeys } from '../../src/extension/manifest-ids.ts';
import { keepGolden, sameAsGolden } from '../support/golden.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

const read = (file: string): string => readFileSync(file, 'utf8');

function sectionOf(file: string, heading: string): string {
  const section = read(file)
    .split('\n## ')
    .find((part) => part.startsWith(`${heading}\n`));
  return section ?? assert.fail(`${file} has no section '${heading}'.`);
}

describe('generated documentation', () => {
  for (const [file, tables] of Object.entries(schemaTables)) {
    it(`is up to date in ${file}`, () => {
      const before = read(file);
      const after = Object.entries(tables).reduce((page, [name, table]) => replaceSection(page, name, table), before);
      keepGolden(file, after);
      sameAsGolden(file, after, before);
    });
  }

  for (const [extension, globalHeading] of [
    ['md', 'Global options'],
    ['zh-cn.md', '通用选项'],
  ] as const) {
    it(`lists every command, argument and option in docs/reference/cli-reference.${extension}`, () => {
      const assertListed = (heading: string, { argument, options }: Pick<Command, 'argument' | 'options'>): void => {
        const section = sectionOf(`docs/reference/cli-reference.${extension}`, heading);
        const rows = section.matchAll(/^\| [^|]*`(--[\w-]+|<\w+>)/gm);
        const shared = /^\[.*\]\(#.*\)[:：].*/m.exec(section)?.[0].replace(/ \(.*?\)|（.*?）/g, '') ?? '';
        assert.deepEqual(
          [...rows, ...shared.matchAll(/`(--[\w-]+)`/g)].map(([, name]) => name).sort(),
          [...(argument ? [`<${argument.name}>`] : []), ...Object.keys(options).map((name) => `--${name}`)].sort(),
        );
      };
      assertListed(globalHeading, { options: globalOptions });
      for (const [name, command] of Object.entries(commands)) assertListed(`dlab ${name}`, command);
    });

    it(`lists every setting in docs/reference/settings.${extension}`, () => {
      const rows = read(`docs/reference/settings.${extension}`).matchAll(/^\| `distributedLab\.([\w.]+)`/gm);
      assert.deepEqual(
        Array.from(rows, ([, key]) => key),
        settingKeys,
      );
    });
  }

  it('summarizes every published export in docs/reference/pattern-api.md', () => {
    const published: Record<string, string[]> = JSON.parse(read('test/compatibility/package-exports.json'));
    const modules = Object.entries(published).filter(([path]) => path.startsWith('./patterns/'));
    assert.ok(modules.length > 0);
    for (const [path, names] of modules) {
      const section = sectionOf('docs/reference/pattern-api.md', path.replace('./patterns/', ''));
      const items = section.match(
        /(?<=^- `(?:(?:class|const|interface|type) )?)\w+(?=[(<:`]| =| extends )|(?<=^- Clients:.* `)\w+/gm,
      );
      assert.deepEqual(items?.sort(), names.toSorted());
    }
  });
});

describe('the pattern API generator', () => {
  const folder = scratchFolder();

  function documentModule(source: string): string {
    const [tsconfig, file] = [folder.path('tsconfig.json'), folder.path('lock.ts')];
    writeFileSync(tsconfig, '{ "files": ["lock.ts"] }');
    writeFileSync(file, source);
    return readModules(tsconfig, [file]).map(moduleSection).join('');
  }

  it('lists public signatures and summaries, without implementation details', () => {
    const page = documentModule(`/** A lock. */
      export const schema = 'CREATE TABLE lock ()';
      const internal = 1;
      /** Options for {@link Lock}. */
      export interface LockOptions {
        /** Lease duration. It is renewed. */
        readonly ttl?: number;
      }
      export interface Redis { get(key: string): string }
      export class Lock {
        #token = internal;
        private renew(): void {}
        /**
         * Acquires
         * the lock.
         * @param tries the retry limit
         * @returns nothing.
         * @throws Error if the lock is held.
         */
        async acquire({ ttl = 5 }: LockOptions, tries = 3): Promise<void> {}
      }`);
    assert.match(page, /^## lock\n\nA lock\. \[Source\]/);
    assert.deepEqual(page.match(/^ *- .*/gm), [
      '- `const schema: string`',
      '- `class Lock`',
      '  - `acquire(options: LockOptions, tries?: number): Promise<void>`: Acquires the lock. Returns nothing.',
      '- `interface LockOptions`',
      '  - `ttl?: number`: Lease duration.',
      '- Clients: `Redis`',
    ]);
  });

  it('rejects an unsupported export instead of omitting it', () => {
    assert.throws(() => documentModule('const ttl = 1; export { ttl };'), /Cannot document 'export \{ ttl \};'/);
  });
});
