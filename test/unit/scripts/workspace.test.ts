import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sampleWorkspace } from '../../../scripts/setup/sample-workspace.ts';

const folders = ['node_modules', 'orders-express', 'points-express', 'shop', 'shop-express', 'shop-spring'];

describe('the sample workspace', () => {
  let home: string;
  let cache: string;

  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
    cache = join(home, 'cache');
  });
  afterEach(() => rmSync(home, { recursive: true }));

  it('is created in the home folder, with a README in both languages', () => {
    const folder = sampleWorkspace(home, cache, 'en');
    assert.equal(folder, join(home, 'distributed-lab'));
    assert.deepEqual(readdirSync(folder).sort(), ['.vscode', 'README.md', 'README.zh-cn.md', ...folders]);
  });

  it('has a Chinese README.md when the locale is Chinese', () => {
    const folder = sampleWorkspace(home, cache, 'zh-cn');
    assert.deepEqual(readdirSync(folder).sort(), ['.vscode', 'README.en.md', 'README.md', ...folders]);
    const [first, other] = ['README.md', 'README.en.md'].map((name) => readFileSync(join(folder, name), 'utf8'));
    assert.match(first ?? '', /\(README\.en\.md\).*开始实验/s);
    assert.match(other ?? '', /\(README\.md\).*Start a Lab/s);
    assert.equal(sampleWorkspace(home, cache, 'en'), folder);
    assert.deepEqual(readdirSync(folder).sort(), ['.vscode', 'README.en.md', 'README.md', ...folders]);
  });

  it('turns an unedited English README.md into a Chinese one', () => {
    sampleWorkspace(home, cache, 'en');
    const folder = sampleWorkspace(home, cache, 'zh-cn');
    assert.deepEqual(readdirSync(folder).sort(), ['.vscode', 'README.en.md', 'README.md', ...folders]);
    assert.match(readFileSync(join(folder, 'README.md'), 'utf8'), /开始实验/);
  });

  it("preserves the user's edits", () => {
    const folder = sampleWorkspace(home, cache, 'en');
    const readme = join(folder, 'README.md');
    const edited = `${readFileSync(readme, 'utf8')}\nMy notes.\n`;
    writeFileSync(readme, edited);
    writeFileSync(join(folder, 'mine.ts'), 'export {};\n');
    for (const language of ['en', 'zh-cn'] as const) assert.equal(sampleWorkspace(home, cache, language), folder);
    assert.equal(readFileSync(readme, 'utf8'), edited);
    assert.equal(readFileSync(join(folder, 'mine.ts'), 'utf8'), 'export {};\n');
  });

  it('adds the sample program to an older workspace and keeps edited files', () => {
    const folder = sampleWorkspace(home, cache, 'en');
    const [program, launch] = [join(folder, 'shop', 'shop.mjs'), join(folder, '.vscode', 'launch.json')];
    rmSync(join(folder, 'shop'), { recursive: true });
    writeFileSync(launch, '{}');
    sampleWorkspace(home, cache, 'en');
    assert.deepEqual(readdirSync(join(folder, 'shop')).sort(), [
      '.gitignore',
      'node_modules',
      'package.json',
      'shop.mjs',
    ]);
    writeFileSync(program, '// mine');
    sampleWorkspace(home, cache, 'en');
    assert.deepEqual([readFileSync(program, 'utf8'), readFileSync(launch, 'utf8')], ['// mine', '{}']);
  });

  it('keeps the edits to a sample service', () => {
    const service = join(sampleWorkspace(home, cache, 'en'), 'shop-express', 'buggy.mjs');
    writeFileSync(service, '// mine');
    sampleWorkspace(home, cache, 'en');
    assert.equal(readFileSync(service, 'utf8'), '// mine');
  });

  it('updates its own launcher after the checkout moves, and keeps any other', () => {
    const launcher = join(sampleWorkspace(home, cache, 'en'), 'node_modules', '.bin', 'dlab');
    const current = readFileSync(launcher, 'utf8');
    for (const [before, after] of [
      [current.replace('file:///', 'file:///old/'), current],
      ['# mine', '# mine'],
    ] as const) {
      writeFileSync(launcher, before);
      sampleWorkspace(home, cache, 'en');
      assert.equal(readFileSync(launcher, 'utf8'), after);
    }
  });

  it('does not touch an unrelated folder with the same name', () => {
    const other = join(home, 'distributed-lab');
    mkdirSync(other);
    writeFileSync(join(other, 'thesis.txt'), 'about locks');
    assert.equal(sampleWorkspace(home, cache, 'en'), join(cache, 'workspace'));
    assert.deepEqual(readdirSync(other), ['thesis.txt']);
    assert.deepEqual(readdirSync(join(cache, 'workspace')).sort(), [
      '.vscode',
      'README.md',
      'README.zh-cn.md',
      ...folders,
    ]);
  });
});
