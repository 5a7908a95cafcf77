import assert from 'node:assert/strict';
import { mkdir, readFile, symlink } from 'node:fs/promises';
import { parseHistory, readHistory } from '../../../../src/common/history/read.ts';
import { HistoryWriter } from '../../../../src/common/history/write.ts';
import type { HistoryEvent } from '../../../../src/common/protocol/history.ts';
import { text } from '../../../../src/common/text/text.ts';
import { recorded } from '../../../support/histories/read-recording.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { withEnvironment } from '../../../support/with-environment.ts';

function eventsIn(file: string): HistoryEvent[] {
  const line = { file, line: 3 };
  const place = { op: 1, process: 'A', line };
  const verdict = { type: 'verdict', outcome: 'holds', expected: true, sentence: text('', '') } as const;
  return [
    { type: 'invoke', index: 0, time: 0, operation: 'redis.set', ...place },
    { ...verdict, index: 1, time: 1, operations: [1], line, places: [place] },
  ];
}

describe('source paths in a stored history @posix', () => {
  const scratch = scratchFolder();
  const { header } = recorded('redis-lock/naive/wrong-release');
  const contentWith = (file: string): string =>
    [header, ...eventsIn(file)].map((line) => `${JSON.stringify(line)}\n`).join('');

  it('are relative to the home folder, and are read back exactly', async () => {
    const [real, link] = [scratch.path('张三 x'), scratch.path('link')];
    await mkdir(real);
    await symlink(real, link);
    const cases = [
      [real, `${real}/a/lock.ts`, '~/a/lock.ts'],
      [`${real}/`, `${real}/lock.ts`, '~/lock.ts'],
      [link, `${link}/lock.py`, '~/lock.py'],
      [link, `${real}/lock.ts`, '~/./lock.ts'],
      [real, `${real}2/lock.ts`, `${real}2/lock.ts`],
      [real, '../patterns/redis-lock.ts', '../patterns/redis-lock.ts'],
      ['/', '/srv/lock.ts', '/srv/lock.ts'],
      ['/missing', '/missing/lock.ts', '~/lock.ts'],
    ] as const;
    for (const [i, [HOME, file, stored]] of cases.entries()) {
      await withEnvironment({ HOME }, async () => {
        const writer = await HistoryWriter.create(scratch.path(`${i}.jsonl`), header);
        for (const event of eventsIn(file)) writer.append(event);
        await writer.close();
        assert.equal(await readFile(writer.path, 'utf8'), contentWith(stored));
        assert.deepEqual((await readHistory(writer.path)).history.events, eventsIn(file));
      });
    }
  });

  it('stay absolute if an earlier version stored them', () => {
    for (const file of ['/home/ann/lock.ts', 'C:/Users/Ann/lock.ts']) {
      assert.deepEqual(parseHistory(contentWith(file)).history.events, eventsIn(file));
    }
  });

  it('cannot make an outside file appear to be in the workspace', async () => {
    const read = await withEnvironment({ HOME: '/home/ann' }, () => parseHistory(contentWith('~/work/../private.py')));
    assert.deepEqual(read.history.events, eventsIn('/home/ann/private.py'));
  });
});
