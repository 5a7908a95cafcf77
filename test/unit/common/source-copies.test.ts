import assert from 'node:assert/strict';
import { mkdtempDisposableSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HistoryWriter } from '../../../src/common/history/write.ts';
import { readFiles } from '../../../src/course/sharing/source-files.ts';
import { recorded } from '../../support/histories/read-recording.ts';

describe("the learner's code on a shared page", () => {
  const { header: old, events } = recorded('redis-lock/naive/wrong-release');

  /** Returns the code that a page shows after the file was edited, during or after the run. */
  async function sharedAfterEdit(when: 'during' | 'after') {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'dlab-sources-'));
    const file = join(folder.path, 'lock.ts');
    const header = { ...old, startedAt: new Date().toISOString() };
    const save = (code: string, seconds: number) => {
      writeFileSync(file, code);
      utimesSync(file, new Date(), Date.parse(header.startedAt) / 1000 + seconds);
    };
    save('broken', -1);
    const writer = await HistoryWriter.create(join(folder.path, 'run.jsonl'), header);
    writer.append({ ...events.find((event) => 'line' in event), line: { file, line: 1 }, stack: undefined });
    if (when === 'during') save('half', 1);
    await writer.close();
    save('fixed', 2);
    return (await readFiles([file], header, { package: '', isOwn: () => true })).map(({ code }) => code.en);
  }

  it('is the code that ran, although the file has changed since', async () => {
    assert.deepEqual(await sharedAfterEdit('after'), ['broken']);
  });

  it('is left out if the file changed during the run', async () => {
    assert.deepEqual(await sharedAfterEdit('during'), []);
  });
});
