import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { sampleWorkspace } from '../../../scripts/setup/sample-workspace.ts';
import type { Language } from '../../../src/common/text/text.ts';
import { readManualFile } from '../../../src/course/documents/read-manual.ts';
import { isSampleSource } from '../../../src/course/exercises/sample-files.ts';
import { copySample, sampleProgram, sampleServices } from '../../../src/extension/app/samples.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const han = /\p{Script=Han}/u;
/** Matches a block of full-line comments in any of the samples' syntaxes, or a comment after code. */
const comment = /(?:^[ \t]*(?:\/\/|\/?\*|#|--|<!--).*\n)+| (?:\/\/|#|--|<!--) .*/gm;
const folders = [sampleProgram, ...sampleServices].map(({ folder }) => folder);

function filesIn(folder: string): Map<string, string> {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = entries.map(({ parentPath, name }) => join(parentPath, name)).sort();
  return new Map(paths.map((path) => [relative(folder, path).replaceAll(sep, '/'), readFileSync(path, 'utf8')]));
}

describe('a copied sample', () => {
  const scratch = scratchFolder();

  async function copy(name: string, language: Language): Promise<Map<string, string>> {
    cpSync(join(root, 'sample', name), scratch.path(`samples/${name}`), { recursive: true, filter: isSampleSource });
    mkdirSync(scratch.path(language), { recursive: true });
    assert.ok(await copySample(scratch.path(''), name, scratch.path(language), language));
    return filesIn(scratch.path(`${language}/${name}`));
  }

  for (const name of folders) {
    it(`has one language, and the same files and line numbers in both: ${name}`, async () => {
      const [english, chinese] = [await copy(name, 'en'), await copy(name, 'zh-cn')];
      const paths = [...filesIn(scratch.path(`samples/${name}`)).keys()];
      assert.deepEqual([[...english.keys()], [...chinese.keys()]], [paths, paths]);
      assert.match([...chinese.values()].join().match(comment)?.join() ?? '', han);
      for (const path of paths) {
        const [en = '', zh = ''] = [english.get(path), chinese.get(path)];
        const shown = (language: Language) => readManualFile(scratch.path(''), `/samples/${name}/${path}`, language);
        assert.deepEqual([String(await shown('en')), String(await shown('zh-cn'))], [en, zh]);
        if (path !== 'README.zh-cn.md') assert.doesNotMatch(en, han, path);
        if (path.endsWith('.md')) continue;
        assert.doesNotMatch(en + zh, /zh-cn/, path);
        // An indented line in a comment is a command.
        const lines = (zh.match(comment) ?? []).flatMap((block) => block.trimEnd().split('\n'));
        for (const line of lines.filter((one) => !one.startsWith('//   '))) assert.match(line, han, path);
        const code = (text: string): string =>
          text.replace(comment, (block) => block.replace(/.+/g, '')).replace(/(?<=^ {2}\w+: )'.*'/gm, '');
        assert.equal(code(zh), code(en), path);
      }
    });
  }

  it('is the same in the workspace of npm start, where the program prints Chinese', async () => {
    const workspace = sampleWorkspace(scratch.path(''), scratch.path('cache'), 'zh-cn');
    for (const name of folders)
      for (const [path, content] of await copy(name, 'zh-cn'))
        assert.equal(readFileSync(join(workspace, name, path), 'utf8'), content, path);
    const env = { ...process.env, REDIS_URL: '' };
    const { stderr } = spawnSync(process.execPath, ['shop/shop.mjs'], { cwd: workspace, env, encoding: 'utf8' });
    assert.match(stderr, /^请先运行.*本程序。\n$/);
  }).timeout(30_000);
});
