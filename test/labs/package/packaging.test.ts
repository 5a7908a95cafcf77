import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { listFiles, PackageManager } from '@vscode/vsce';
import { noticesFile } from '../../../scripts/generate/license-notices.ts';
import { oldestEditor } from '../../../scripts/setup/oldest-editor.ts';
import { root } from '../../../scripts/setup/project-paths.ts';
import { run } from '../../../scripts/setup/run-command.ts';
import { readManualFile } from '../../../src/course/documents/read-manual.ts';
import { type MarkdownPage, parseMarkdown } from '../../support/markdown.ts';

const read = (file: string) => readFileSync(join(root, file), 'utf8');

describe('the VSIX and the tarball', function () {
  this.timeout(300_000);

  it('both contain the licenses, the CLI and the manual', async () => {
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
      'dist/docs/README.md',
      'dist/client-typescript.mjs',
    ]) {
      assert.ok(vsix.includes(file), `the VSIX lacks ${file}`);
      assert.ok(tarball.includes(file), `the tarball lacks ${file}`);
    }
  });

  it('contain every file, image and heading that their Markdown links to', async () => {
    const options = { cwd: root, packageManager: PackageManager.None, readmePath: 'out/listing/readme.md' };
    const files = new Set(await listFiles(options));
    const served = (file: string) => readManualFile(join(root, 'dist'), file.slice('dist'.length), 'en');
    // An incident's files are copied into the workspace, and are not part of the manual.
    const isManual = (file: string) => file.startsWith('dist/') && !file.startsWith('dist/incidents/');
    const pages = new Map<string, MarkdownPage>();
    for (const file of [...files].filter((name) => name.endsWith('.md')))
      pages.set(file, parseMarkdown(isManual(file) ? String(await served(file)) : read(file)));
    assert.ok(pages.has('dist/docs/README.zh-cn.md') && files.has('dist/samples/shop/package.json'));
    const broken: string[] = [];
    for (const [page, { links }] of pages) {
      for (const link of links.filter((url) => !/^https?:/.test(url))) {
        const [path = '', anchor] = link.split('#').map(decodeURIComponent);
        const target = path ? posix.join(posix.dirname(page), path) : page;
        const lacksHeading = anchor && pages.get(target)?.anchors.has(anchor) === false;
        // The preview refuses images outside the page's folder.
        if (!files.has(target) || lacksHeading || /^\.\..*\.(webp|png)$/.test(path)) broken.push(`${page}: ${link}`);
        else if (isManual(page)) await served(target);
      }
    }
    assert.deepEqual(broken, []);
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
