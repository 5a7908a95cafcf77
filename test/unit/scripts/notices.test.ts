import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { noticesFor } from '../../../scripts/generate/license-notices.ts';

describe('third-party notices', () => {
  let base: string;
  before(async () => {
    base = await mkdtemp(join(tmpdir(), 'distributed-lab-notices-'));
  });
  after(() => rm(base, { recursive: true, force: true }));

  async function install(path: string, manifest: object, files: Record<string, string> = {}) {
    const folder = join(base, 'node_modules', path);
    await mkdir(join(folder, 'lib'), { recursive: true });
    await writeFile(join(folder, 'package.json'), JSON.stringify({ name: path, version: '1.0.0', ...manifest }));
    for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content);
    return `node_modules/${path}/lib/index.js`;
  }

  it('lists each bundled version once, with its license and NOTICE file', async () => {
    const manifest = { name: '@a/b', license: 'Apache-2.0' };
    const files = { 'LICENSE.txt': 'The terms', NOTICE: 'The attribution', 'lib/LICENSE': 'Vendored terms' };
    const bundled = [
      'src/extension/main.ts',
      await install('@a/b', manifest, files),
      await install('c/node_modules/@a/b', manifest, files),
      await install('d/node_modules/@a/b', { ...manifest, version: '2.0.0' }, files),
    ];
    const notices = await noticesFor(bundled, base);
    assert.deepEqual(notices.match(/(?<==\n).*/g), ['@a/b 1.0.0 (Apache-2.0)', '@a/b 2.0.0 (Apache-2.0)']);
    assert.match(notices, /The terms\n\nThe attribution\n\nVendored terms/);
  });

  it('falls back to the README, then to the declared license', async () => {
    const full = await install('full', { license: 'MIT' }, { 'README.md': '## License\nNo warranty.\n## Usage\n' });
    assert.match(await noticesFor([full], base), /\(MIT\)\n\nNo warranty\.\n$/);
    const short = await install('short', { license: 'ISC', author: 'The team' }, { 'README.md': '# License\nISC' });
    const notices = await noticesFor([short], base);
    assert.match(notices, /Author: The team.*Permission to use/s);
    assert.doesNotMatch(notices, /^Copyright/m);
  });

  it('fails for a package without a license', async () => {
    await assert.rejects(noticesFor([await install('unlicensed', {})], base), /unlicensed has no license file/);
  });
});
