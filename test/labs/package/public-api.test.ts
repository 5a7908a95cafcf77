/** Tests that the built package exports exactly the names listed in test/compatibility/package-exports.json. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { publicNames } from '../../compatibility/public-names.ts';

const read = (file: string) => readFileSync(join(root, file), 'utf8');
const listed: Record<string, string[]> = JSON.parse(read('test/compatibility/package-exports.json'));

describe('the built package', () => {
  it('exports the listed values and types, and no others', async () => {
    const expected = Object.entries(listed).flatMap(([path, names]) => names.map((name) => `export ${path} ${name}`));
    const actual = (await publicNames(root)).filter((name) => /^export \.\/\S+ /.test(name));
    assert.deepEqual(actual, expected.sort());
  });

  it('documents each checker export', () => {
    const documentation = read('docs/reference/package.md');
    assert.deepEqual(
      listed['./checkers']?.filter((name) => !documentation.includes(`\`${name}\``)),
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
