/**
 * Tests that the built package exports exactly the names listed in test/compatibility/package-exports.json. You may add
 * names to that file, but never remove or change a name.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { publicNames } from '../../compatibility/public-names.ts';

const read = (file: string) => readFileSync(join(root, file), 'utf8');
const listed: Record<string, string[]> = JSON.parse(read('test/compatibility/package-exports.json'));
const exportedBy = (code: string) =>
  (code.match(/^export (?:type )?\{[^}]*\}/gm) ?? []).flatMap((list) => list.match(/\w+(?=\s*[,}])/g) ?? []);

describe('the built package', () => {
  it('exports the listed values and types, and no others', async () => {
    const expected = Object.entries(listed).flatMap(([path, names]) => names.map((name) => `export ${path} ${name}`));
    const actual = (await publicNames(root)).filter((name) => /^export \.\/\S+ /.test(name));
    assert.deepEqual(actual, expected.sort());
  });

  it('either documents or deprecates each checker export', () => {
    const supported = exportedBy(read('lib/cli/public-api/checkers.d.ts'));
    const tagged = /^\/\*\* @deprecated .*\n(?:type )?(?:\w+ as )?(\w+)/gm;
    const deprecated = [...read('lib/cli/public-api/deprecated-checkers.d.ts').matchAll(tagged)].map(
      ([, name]) => name,
    );
    assert.deepEqual([...supported, ...deprecated].sort(), listed['./checkers']?.toSorted());
    const documentation = read('docs/reference/package.md');
    assert.deepEqual(
      supported.filter((name) => !documentation.includes(`\`${name}\``)),
      [],
    );
  });

  it('replaces the functions that Node 20 lacks, at any folder depth', () => {
    const files = globSync('lib/**/*.js', { cwd: root });
    assert.ok(files.length > 0);
    assert.deepEqual(
      files.filter((file) => /Map\.groupBy\(|Promise\.withResolvers\(/.test(read(file))),
      [],
    );
  });
});
