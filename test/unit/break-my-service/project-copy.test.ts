import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { ProjectCopy } from '../../../src/break-my-service/deploy/isolation/project-copy.ts';
import { fixtureOptions } from '../../support/app/fixture-service.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

describe('the copy of a project @posix', () => {
  const folder = scratchFolder();
  let files: ProjectCopy;
  afterEach(() => files.close());

  async function copyOf(contents, config = {}) {
    for (const [name, content] of Object.entries(contents)) await folder.write(join('shop', name), content);
    files = await ProjectCopy.open(fixtureOptions(folder.path('shop'), config).app);
    await files.update();
    return (name) => join(files.toCopy(folder.path('shop')), name);
  }
  const read = (path) => fs.readFileSync(path, 'utf8');
  const isCopied = (path) => files.toReal(fs.realpathSync(path)) !== fs.realpathSync(path);

  it('restores the files as they were after startup, and never changes the project', async () => {
    const copy = await copyOf({ 'a.txt': 'a', 'up/b.txt': 'b', 'c.txt': 'c', 'd.txt': 'd' });
    fs.writeFileSync(copy('a.txt'), 'started');
    await files.save();
    fs.writeFileSync(copy('app.log'), 'line');
    await files.restore();
    assert.equal(files.hasChanged, false);
    for (let run = 0; run < 2; run++) {
      fs.writeFileSync(copy('a.txt'), 'changed');
      fs.writeFileSync(copy('c.txt'), 'x');
      fs.rmSync(copy('up'), { recursive: true });
      fs.rmSync(copy('d.txt'));
      fs.mkdirSync(copy('d.txt/inner'), { recursive: true });
      fs.mkdirSync(copy('lock'));
      await files.restore();
      assert.deepEqual(['a.txt', 'up/b.txt', 'c.txt', 'd.txt'].map(copy).map(read), ['started', 'b', 'c', 'd']);
      assert.deepEqual(fs.readdirSync(copy('.')).sort(), ['a.txt', 'c.txt', 'd.txt', 'up']);
    }
    assert.deepEqual([files.hasChanged, read(folder.path('shop/a.txt'))], [true, 'a']);
  });

  it('follows a build, and keeps what a step has written', async () => {
    const copy = await copyOf({ 'old.js': '', 'app.js': 'first' });
    fs.writeFileSync(copy('migrated'), '');
    fs.rmSync(folder.path('shop/old.js'));
    await folder.write('shop/app.js', 'second');
    await files.update();
    assert.deepEqual([fs.readdirSync(copy('.')).sort(), read(copy('app.js'))], [['app.js', 'migrated'], 'second']);
  });

  it('links dependencies and large outputs, and still finds what lies beside the project', async () => {
    await folder.write('node_modules/hoisted/index.js', 'module.exports = 1');
    await folder.write('shop/packages/own/index.js', '');
    await folder.write('shop/target/shop.jar', '', 2 ** 21);
    for (let i = 0; i <= 2000; i++) await folder.write(`shop/target/many/${i}`, '');
    await folder.write('shop/node_modules/@a/b/index.js', '');
    fs.symlinkSync('../packages/own', folder.path('shop/node_modules/own'));
    fs.symlinkSync(folder.path('shop/packages'), folder.path('shop/absolute'));
    const copy = await copyOf(
      { '.venv/pyvenv.cfg': '', 'target/classes/A.class': '', 'data/dump': '' },
      { readOnly: ['data'] },
    );
    const linked = ['node_modules/@a/b', '.venv', 'target/many', 'target/shop.jar', 'data'];
    const copied = ['node_modules/own', 'absolute', 'target/classes/A.class'];
    assert.deepEqual(
      [...linked, ...copied].filter((name) => isCopied(copy(name))),
      copied,
    );
    assert.equal(createRequire(copy('server.js'))('hoisted'), 1);
  });

  it("replaces only the project's own path in a variable", async () => {
    const [copy, shop] = [await copyOf({ a: '' }), folder.path('shop')];
    const value = `${shop}/bin:${shop}-other:/other${shop}`;
    assert.equal(files.toCopy(value), `${copy('bin')}:${shop}-other:/other${shop}`);
    assert.equal(files.toReal(files.toCopy(value)), value);
  });

  it('refuses a project that is too large before it copies anything', async () => {
    await folder.write('shop/dump.bin', '', 3 * 2 ** 30);
    await assert.rejects(copyOf({}), { message: /too large to copy.*dump\.bin.*"readOnly"/ });
  });
});
