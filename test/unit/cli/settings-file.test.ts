import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ownSettings, readSettings } from '../../../src/cli/settings-file.ts';
import { encodedVariants } from '../../support/text-encodings.ts';

const wanted = { runtime: 'processes', images: { redis: 'redis:7.2', postgres: 'postgres:17' } };

describe('the settings of a call', () => {
  let folder: string;
  let file: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-settings-'));
    file = join(folder, 'settings.json');
  });
  after(() => rm(folder, { recursive: true }));

  it('are nested or dotted, with the prefix of the extension or without', () => {
    const images = wanted.images;
    const prefix = 'distributedLab';
    const forms = [
      wanted,
      { runtime: 'processes', 'images.redis': images.redis, 'images.postgres': images.postgres },
      { [`${prefix}.runtime`]: 'processes', [`${prefix}.images.redis`]: images.redis, [`${prefix}.images`]: images },
      { [prefix]: wanted },
      { [prefix]: { runtime: 'processes', 'images.redis': images.redis, 'images.postgres': images.postgres } },
      {
        'editor.tabSize': 2,
        '[typescript]': {},
        runtime: 'not ours',
        [`${prefix}.runtime`]: 'processes',
        [prefix]: wanted,
      },
    ];
    for (const form of forms) assert.deepEqual(ownSettings(form), wanted, JSON.stringify(form));
  });

  it('are read from the settings.json of VS Code, comments and all, however it was saved', async () => {
    const text = `{
  // Where servers run: "auto" takes containers.
  "distributedLab.runtime": "processes",
  "distributedLab.historyFolder": "C:\\\\Users\\\\小明", /* kept */
}
`;
    for (const [how, bytes] of [['as it is', Buffer.from(text)] as const, ...encodedVariants(text)]) {
      await writeFile(file, bytes);
      const { runtime, historyFolder } = await readSettings(file, undefined);
      assert.deepEqual([runtime, historyFolder], ['processes', 'C:\\Users\\小明'], how);
    }
    assert.equal((await readSettings(file, 'containers')).runtime, 'containers');
  });

  it('that cannot be read are refused with the place', async () => {
    await writeFile(file, '{\n  "runtime": processes\n}');
    await assert.rejects(readSettings(file, undefined), {
      code: 'no-file',
      message: /invalid character 'p' at 2:14\.$/,
    });
    await writeFile(file, '["runtime"]');
    await assert.rejects(readSettings(file, undefined), { code: 'no-file', message: /is not an object/ });
  });
});
