import assert from 'node:assert/strict';
import { appendFile, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import fc from 'fast-check';
import JSON5 from 'json5';
import { readSettings } from '../../../../src/cli/settings-file.ts';
import { LineValidator } from '../../../../src/common/history/line-validator.ts';
import { readHistory } from '../../../../src/common/history/read.ts';
import {
  excessNestingAt,
  maxBytes,
  maxHistoryLines,
  readUserFile,
} from '../../../../src/common/platform/files/size-limits.ts';
import { parseLab } from '../../../../src/course/workspace-labs/parse.ts';
import { readLab } from '../../../../src/course/workspace-labs/read.ts';
import { itInFullSuite } from '../../../support/full-suite.ts';
import { recorded } from '../../../support/histories/read-recording.ts';
import { fixtureFile, writeLab } from '../../../support/labs/workspace-lab.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const nested = (depth: number): string => `${'{"a":'.repeat(depth)}1${'}'.repeat(depth)}`;
const depthOf = (value: unknown): number =>
  typeof value === 'object' && value !== null ? 1 + Math.max(0, ...Object.values(value).map(depthOf)) : 0;

describe('limits on user files', function () {
  this.timeout(120_000);
  const { write, path } = scratchFolder();
  const settingsFrom = async (json: string, size?: number): ReturnType<typeof readSettings> =>
    readSettings(await write('settings.json', json, size), undefined);

  it('measures nesting, ignoring brackets in strings and comments', () => {
    const values = fc.jsonValue({ stringUnit: fc.constantFrom(...'[]{}"\'\\/*a') });
    fc.assert(
      fc.property(values, fc.nat(3), (value, limit) => {
        for (const json of [JSON.stringify(value), `// it's [[\n/* "{{ */${JSON5.stringify(value)}`]) {
          assert.equal(excessNestingAt(json, limit) !== undefined, depthOf(value) > limit, json);
        }
      }),
      { numRuns: 500, seed: 1 },
    );
  });

  it('reads up to the limit, and refuses one byte more or an endless stream', async () => {
    const file = await write('five', '12345');
    assert.equal(String(await readUserFile(file, 5)), '12345');
    await assert.rejects(readUserFile(file, 4), { code: 'file-too-large' });
    if (process.platform !== 'win32') await assert.rejects(readUserFile('/dev/zero'), { code: 'file-too-large' });
  });

  it('refuses settings that are too large or nested 20,000 deep', async () => {
    const arrays = `{"runtime":${'['.repeat(20_000)}${']'.repeat(20_000)}}`;
    for (const json of [nested(20_000), arrays, `{"${'a.'.repeat(20_000)}a":1}`]) {
      await assert.rejects(settingsFrom(json), { code: 'file-too-deep', message: /settings\.json.*1000 levels/ });
    }
    await assert.rejects(settingsFrom('{}', maxBytes.text + 1), { code: 'file-too-large', message: /4 MiB/ });
    assert.equal(
      (await settingsFrom(`{"distributedLab.runtime":"processes","a":${nested(999)}}`)).runtime,
      'processes',
    );
  });

  it('reads an empty settings file as the defaults', async () => {
    assert.deepEqual(await settingsFrom('\r\n'), await readSettings(undefined, undefined));
  });

  it('does not let settings change Object.prototype', async () => {
    await settingsFrom('{"__proto__.polluted":1,"__proto__":{"polluted":1}}');
    assert.equal('polluted' in {}, false);
  });

  it("explains single backslashes in our settings, and ignores those in other extensions' settings", async () => {
    for (const folder of ['data\\history', 'C:\\users\\me', 'D:\\2026']) {
      await assert.rejects(settingsFrom(`{"historyFolder":"${folder}"}`), { message: /backslash/ });
    }
    assert.equal((await settingsFrom('{"distributedLab.runtime":"processes","other":"\\d"}')).runtime, 'processes');
  });

  it('refuses workspace labs and guides past the limits', async () => {
    assert.throws(() => parseLab(nested(20_000), 'lab.json'), { code: 'broken-lab', message: /1000 levels/ });
    const folder = await writeLab(path(''), 'large', await fixtureFile());
    await truncate(join(folder, 'guide.md'), maxBytes.text + 1);
    await assert.rejects(readLab('large', folder), { message: /guide\.md is larger than 4 MiB/ });
    await truncate(join(folder, 'lab.json'), maxBytes.lab + 1);
    await assert.rejects(readLab('large', folder), { message: /lab\.json is larger than 1 MiB/ });
  });

  it('names common JSON mistakes in a workspace lab', () => {
    const mistakes = {
      '{"a":1,\n}': /remove the comma/,
      '// a\n{}': /comments/,
      '{\u00a0}': /U\+00A0/,
      '"a\\d"': /backslash/,
    };
    for (const [json, message] of Object.entries(mistakes))
      assert.throws(() => parseLab(json, 'lab.json'), { message });
  });

  itInFullSuite('refuses histories and pages past the limits', async () => {
    await assert.rejects(readHistory(await write('a', '{', maxBytes.history + 1)), { message: /than 1024 MiB/ });
    await assert.rejects(readHistory(await write('b', '<html>', maxBytes.page + 1)), { message: /than 500 MiB/ });
    await assert.rejects(readHistory(await write('c', '{"', maxBytes.historyLine + 1)), { message: /of 256 MiB/ });
    const lines = new LineValidator('d');
    for (let i = 0; i < maxHistoryLines; i++) lines.take('', false);
    assert.throws(() => lines.take('', false), { code: 'file-too-large' });
  });

  itInFullSuite('opens all of a 173 MB history, which earlier releases could write', async () => {
    const file = await write('old.jsonl', `${JSON.stringify(recorded('redis-lock/naive/crash').header)}\n`);
    const text = 'x'.repeat(1e6);
    for (let i = 0; i < 173; i++)
      await appendFile(file, `{"type":"log","index":${i},"time":0,"of":"A","text":"${text}"}\n`);
    const { events } = (await readHistory(file)).history;
    assert.equal(events.filter((event) => event.type === 'log' && event.text === text).length, 173);
  });
});
