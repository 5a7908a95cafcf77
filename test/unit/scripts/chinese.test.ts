import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { provideChinese } from '../../../scripts/setup/chinese-language-pack.ts';
import { setLocale } from '../../../scripts/setup/code-server.ts';

interface Pack {
  readonly translations: Readonly<Record<string, string>>;
}

describe('the Chinese locale in VS Code', () => {
  const cache = process.env['DISTRIBUTED_LAB_CACHE'];
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'distributed-lab-'));
    process.env['DISTRIBUTED_LAB_CACHE'] = join(folder, 'cache');
  });
  afterEach(() => {
    if (cache === undefined) delete process.env['DISTRIBUTED_LAB_CACHE'];
    else process.env['DISTRIBUTED_LAB_CACHE'] = cache;
    rmSync(folder, { recursive: true });
  });

  it('is registered even without downloaded translations, so that extensions can use it', async () => {
    await provideChinese(join(folder, 'data'));
    const packs = JSON.parse(readFileSync(join(folder, 'data', 'languagepacks.json'), 'utf8')) as Record<string, Pack>;
    const { translations } = packs['zh-cn'] ?? {};
    assert.ok(translations?.['vscode'] && existsSync(translations['vscode']));
    assert.deepEqual(JSON.parse(readFileSync(translations['vscode'], 'utf8')), { version: '1.0.0', contents: {} });
  });

  it('is the default on a Chinese system until the user chooses another locale', async () => {
    const chosen = join(folder, 'data', 'User', 'argv.json');
    await setLocale(folder, 'en', undefined);
    assert.ok(!existsSync(chosen), "the browser's language applies");
    await setLocale(folder, 'zh-cn', undefined);
    assert.deepEqual(JSON.parse(readFileSync(chosen, 'utf8')), { locale: 'zh-cn' });
    writeFileSync(chosen, '{"locale":"en"}');
    await setLocale(folder, 'zh-cn', undefined);
    assert.deepEqual(JSON.parse(readFileSync(chosen, 'utf8')), { locale: 'en' });
    await setLocale(folder, 'zh-cn', 'zh-cn');
    assert.deepEqual(JSON.parse(readFileSync(chosen, 'utf8')), { locale: 'zh-cn' });
  });
});
