import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { newHistoryFile } from '../../../../src/common/history/history-folder.ts';
import { readHistory } from '../../../../src/common/history/read.ts';
import { maxRunBytes } from '../../../../src/common/history/size-budget.ts';
import { HistoryWriter } from '../../../../src/common/history/write.ts';
import { maxHistoryLines, mebibyte } from '../../../../src/common/platform/files/size-limits.ts';
import type { History, Unrecorded } from '../../../../src/common/protocol/history.ts';
import { RunPresenter } from '../../../../src/course/session/run-presenter.ts';
import { ViewPublisher } from '../../../../src/course/session/view-publisher.ts';
import { ServerSet } from '../../../../src/engine/servers/server-set.ts';
import { recorded, recordedNames } from '../../../support/histories/read-recording.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const cli = join(import.meta.dirname, '../../../../src/cli/main.ts');

describe('stored histories', function () {
  this.timeout(120_000);
  const { write, path } = scratchFolder();
  const run = recorded('redis-lock/naive/wrong-release');

  async function storeAfter(first: readonly Unrecorded[], { header, events }: History = run): Promise<string> {
    const writer = await HistoryWriter.create(path('run.jsonl'), header);
    for (const [index, event] of [...first, ...events].entries()) writer.append({ ...event, index });
    await writer.close();
    return writer.path;
  }

  it('are capped in bytes, and dlab check still reports a violation in the omitted part', async () => {
    const file = await storeAfter(new Array(12).fill({ type: 'log', time: 0, of: 'A', text: '锁'.repeat(1e6) }));
    assert.ok((await stat(file)).size < maxRunBytes);
    const { status, stdout } = spawnSync(process.execPath, [cli, 'check', file, '--locale', 'en'], {
      encoding: 'utf8',
    });
    assert.match(stdout, /^✗ .*both held/s);
    assert.ok(stdout.includes(`omits the last ${run.events.length} events, because the run exceeded 32 MiB`), stdout);
    assert.equal(status, 0);
  });

  it("report the cap in the run's result without changing the outcome", async () => {
    const ignore = (): void => {};
    const options = { historyFolder: () => path(''), log: ignore, services: new ServerSet({ log: ignore }) };
    const verdict = run.events.find((event) => event.type === 'verdict') ?? assert.fail('no verdict');
    const log = { type: 'log', index: 0, time: 0, of: 'A', text: 'x'.repeat(maxRunBytes) } as const;
    const kept = await new RunPresenter(new ViewPublisher(() => 0, ignore), options).save({
      ...run,
      events: [log, verdict],
      verdict,
    });
    assert.deepEqual([kept.verdict.outcome, kept.verdict.omittedEvents], ['violated', 1]);
    assert.match(kept.verdict.cause?.en ?? '', /timeline is unreliable after 0/);
  });

  it('are rejected before parsing if they have too many lines', async () => {
    const file = await write('long.jsonl', '{}\n'.repeat(maxHistoryLines + 1));
    await assert.rejects(readHistory(file), { code: 'file-too-large', message: /2,000,000 lines/ });
  });

  it('never contain a value that the reader would reject', async () => {
    const value: unknown = JSON.parse(`${'['.repeat(1000)}${']'.repeat(1000)}`);
    const file = await storeAfter([{ type: 'invoke', time: 0, process: 'A', operation: 'work', op: 99, value }]);
    const { events } = (await readHistory(file)).history;
    assert.equal(events.find((event) => event.type === 'verdict')?.omittedEvents, run.events.length);
  });

  it('are reported as damaged if a checker cannot interpret a row', async () => {
    const saga = recorded(recordedNames().find((name) => name.startsWith('saga/reference/')) ?? '');
    const row = { service: 'accounts', key: 'account/ann', value: '{', owner: null, left: null, cause: 'seen' };
    const file = await storeAfter([{ type: 'state', time: 0, ...row }], saga);
    const { status, stderr } = spawnSync(process.execPath, [cli, 'check', file, '--locale', 'en'], {
      encoding: 'utf8',
    });
    assert.match(stderr, /cannot interpret/);
    assert.equal(status, 2);
  });

  describe('in the cache', () => {
    const { DISTRIBUTED_LAB_CACHE: original } = process.env;
    const nameOf = (i: number): string =>
      `2026-01-01T00-00-00-${String(i).padStart(3, '0')}Z-saga-crash-naive-0a1b2c.jsonl`;
    const remaining = async (folder = ''): Promise<string[]> => {
      await newHistoryFile(folder, 'next');
      return (await readdir(folder || path('history'))).sort();
    };
    beforeEach(() => {
      process.env.DISTRIBUTED_LAB_CACHE = path('');
    });
    afterEach(() => {
      if (original === undefined) delete process.env.DISTRIBUTED_LAB_CACHE;
      else process.env.DISTRIBUTED_LAB_CACHE = original;
    });

    it('are removed, oldest first, to stay within 512 MiB', async () => {
      for (const i of [0, 1, 2, 3]) await write(`history/${nameOf(i)}`, '', 173e6);
      assert.deepEqual(await remaining(), [2, 3].map(nameOf));
    });

    it('are limited to 100, without touching anything that users put there', async () => {
      const own = Array.from({ length: 105 }, (_, i) => nameOf(i + 1));
      const foreign = ['1-keep.jsonl', nameOf(1).replace('.jsonl', ' copy.jsonl')];
      for (const name of [...own, ...foreign, `${nameOf(0)}/notes`]) await write(`history/${name}`, '');
      assert.deepEqual(await remaining(), [...foreign, nameOf(0), ...own.slice(-99)].sort());
    });

    it("are never removed from the user's own history folder", async () => {
      await write(`mine/${nameOf(0)}`, '', 600 * mebibyte);
      assert.deepEqual(await remaining(path('mine')), [nameOf(0)]);
    });
  });
});
