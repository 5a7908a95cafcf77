import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ownSettings, readSettings } from '../../../src/cli/settings-file.ts';
import { encodedVariants } from '../../support/text-encodings.ts';

const expected = { runtime: 'processes', images: { redis: 'redis:7.2', postgres: 'postgres:17' } };

describe('the CLI settings file', () => {
  let folder: string;
  let file: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-settings-'));
    file = join(folder, 'settings.json');
  });
  after(() => rm(folder, { recursive: true }));

  it('accepts nested or dotted keys, with or without the extension prefix', () => {
    const images = expected.images;
    const prefix = 'distributedLab';
    const forms = [
      expected,
      { runtime: 'processes', 'images.redis': images.redis, 'images.postgres': images.postgres },
      { [`${prefix}.runtime`]: 'processes', [`${prefix}.images.redis`]: images.redis, [`${prefix}.images`]: images },
      { [prefix]: expected },
      { [prefix]: { runtime: 'processes', 'images.redis': images.redis, 'images.postgres': images.postgres } },
      {
        'editor.tabSize': 2,
        '[typescript]': {},
        runtime: 'unrelated',
        [`${prefix}.runtime`]: 'processes',
        [prefix]: expected,
      },
    ];
    for (const form of forms) assert.deepEqual(ownSettings(form), expected, JSON.stringify(form));
  });

  it('can be a VS Code settings.json with comments, in any supported encoding', async () => {
    const text = `{
  // Where servers run: "auto" takes containers.
  "distributedLab.runtime": "processes",
  "distributedLab.historyFolder": "C:\\\\Users\\\\小明", /* kept */
}
`;
    for (const [encoding, bytes] of [['plain UTF-8', Buffer.from(text)] as const, ...encodedVariants(text)]) {
      await writeFile(file, bytes);
      const { runtime, historyFolder } = await readSettings(file, undefined);
      assert.deepEqual([runtime, historyFolder], ['processes', 'C:\\Users\\小明'], encoding);
    }
    assert.equal((await readSettings(file, 'containers')).runtime, 'containers');
  });

  it('is rejected with the cause or error position when it is invalid', async () => {
    await writeFile(file, '{\n  "runtime": processes\n}');
    await assert.rejects(readSettings(file, undefined), {
      code: 'no-file',
      message: /invalid character 'p' at 2:14\.$/,
    });
    await writeFile(file, '["runtime"]');
    await assert.rejects(readSettings(file, undefined), { code: 'no-file', message: /must contain a JSON object/ });
  });
});
