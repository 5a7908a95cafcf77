import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listFiles, PackageManager } from '@vscode/vsce';
import { noticesFile } from '../../scripts/generate/license-notices.ts';
import { oldestEditor } from '../../scripts/setup/oldest-editor.ts';
import { root } from '../../scripts/setup/project-paths.ts';
import { run } from '../../scripts/setup/run-command.ts';

const read = (file: string) => readFileSync(join(root, file), 'utf8');

describe('the VSIX and the tarball', function () {
  this.timeout(300_000);

  it('both contain the licenses and the CLI', async () => {
    const vsix = await listFiles({ cwd: root, packageManager: PackageManager.None });
    const pack = ['pack', '--dry-run', '--json', '--silent', '--ignore-scripts'];
    const [{ files }] = JSON.parse(await run('npm', pack, { cwd: root }));
    const tarball = files.map(({ path }: { path: string }) => path);
    for (const file of [
      'LICENSE',
      noticesFile,
      'bin/dlab.mjs',
      'dist/catalogue.json',
      'dist/cleanup.mjs',
      'dist/client-typescript.mjs',
    ]) {
      assert.ok(vsix.includes(file), `the VSIX lacks ${file}`);
      assert.ok(tarball.includes(file), `the tarball lacks ${file}`);
    }
  });

  it('have a notice for every package in the source maps and type declarations', () => {
    const sources = globSync('dist/**/*.map', { cwd: root }).flatMap((map) => JSON.parse(read(map)).sources);
    const paths = [...sources, ...globSync('dist/types/**/package.json', { cwd: root })];
    const packages = new Set(paths.flatMap((path) => /.*node_modules\/((?:@[^/]+\/)?\w[^/]*)/.exec(path)?.[1] ?? []));
    assert.ok(packages.has('testcontainers') && packages.has('lit-html') && packages.has('@types/node'));
    const notices = read(noticesFile);
    assert.deepEqual(
      // The source map of @babel/parser names its helper packages by their folders in the Babel repository.
      [...packages]
        .map((name) => name.replace('@babel/babel-', '@babel/'))
        .filter((name) => !notices.includes(`=\n${name} `)),
      [],
    );
  });

  it('require the VS Code version that is type-checked and tested', () => {
    const { engines, devDependencies } = JSON.parse(read('package.json'));
    const version = oldestEditor.codeServer.replace(/^4/, '1');
    assert.equal(engines.vscode, `^${version}`);
    assert.equal(devDependencies['@types/vscode'], version);
  });
});
