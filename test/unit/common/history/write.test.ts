import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import fc from 'fast-check';
import { readHistory } from '../../../../src/common/history/read.ts';
import { HistoryWriter } from '../../../../src/common/history/write.ts';
import { anyHistory, fileOf } from './random-histories.ts';

const endless = resolve(import.meta.dirname, 'endless-writer.ts');

describe('writing a history', function () {
  // Child processes start slowly on a busy machine.
  this.timeout(20_000);
  let folder: string;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'distributed-lab-history-'));
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('writes histories that read back unchanged', async () => {
    let files = 0;
    await fc.assert(
      fc.asyncProperty(anyHistory, async (history) => {
        const path = join(folder, 'new', `${files++}.jsonl`);
        const writer = await HistoryWriter.create(path, history.header);
        for (const [i, event] of history.events.entries()) {
          writer.append(event);
          if (i % 3 === 0) await new Promise(setImmediate);
        }
        await writer.close();
        assert.deepEqual(await readHistory(path), { history, truncated: false });
      }),
      { numRuns: 50, seed: 5 },
    );
  });

  it('keeps every event in order when events arrive faster than the disk can write them', async () => {
    const [history] = fc.sample(anyHistory, { numRuns: 1, seed: 6 });
    assert.ok(history);
    const events = Array.from({ length: 12_000 }, (_, index) => ({
      type: 'log' as const,
      index,
      time: index,
      of: 'A',
      text: `${index} `.repeat(200),
    }));
    const path = join(folder, 'fast.jsonl');
    const writer = await HistoryWriter.create(path, history.header);
    for (const [i, event] of events.entries()) {
      writer.append(event);
      if (i === 11_000) {
        // The test has appended 12 MB without yielding to the event loop. That amount exceeds the buffer limit, so the
        // writer must have flushed synchronously.
        assert.ok((await stat(path)).size > 4_000_000);
      }
    }
    await writer.close();
    assert.equal(await readFile(path, 'utf8'), fileOf({ header: history.header, events }));
  });

  it('leaves a readable prefix when the process is killed while writing', async () => {
    const path = join(folder, 'killed.jsonl');
    const child = spawn(process.execPath, [endless, path], { stdio: ['ignore', 'pipe', 'inherit'] });
    const ended = once(child, 'exit');
    for await (const line of createInterface(child.stdout)) {
      if (Number(line) >= 20_000) child.kill('SIGKILL');
    }
    assert.deepEqual(await ended, [null, 'SIGKILL']);
    const { history } = await readHistory(path);
    assert.ok(history.events.length > 0);
    assert.ok(history.events.every(({ index }, i) => index === i));
  });

  it('flushes events to disk before the writer is closed', async () => {
    const [history] = fc.sample(anyHistory, { numRuns: 1, seed: 6 });
    assert.ok(history);
    const path = join(folder, 'open.jsonl');
    const writer = await HistoryWriter.create(path, history.header);
    for (const event of history.events) writer.append(event);
    const whole = Buffer.byteLength(fileOf(history));
    const limit = AbortSignal.timeout(5_000);
    while ((await stat(path)).size < whole) limit.throwIfAborted();
    assert.deepEqual(await readHistory(path), { history, truncated: false });
    await writer.close();
  });

  it('reports a write error when the writer is closed @posix', async () => {
    const path = join(folder, 'full.jsonl');
    const command = `ulimit -f 64; exec "$0" "$@"`;
    const child = spawn('sh', ['-c', command, process.execPath, endless, path, '5000'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const ended = once(child, 'exit');
    const lines: string[] = [];
    for await (const line of createInterface(child.stdout)) lines.push(line);
    assert.deepEqual(await ended, [0, null]);
    assert.equal(lines.at(-1), 'history-unwritable');
    const { history, truncated } = await readHistory(path);
    assert.ok(truncated && history.events.length > 100);
  });

  it('does not overwrite an existing history', async () => {
    const [history] = fc.sample(anyHistory, { numRuns: 1, seed: 6 });
    assert.ok(history);
    const path = join(folder, 'once.jsonl');
    await (await HistoryWriter.create(path, history.header)).close();
    await assert.rejects(HistoryWriter.create(path, history.header), { code: 'history-unwritable', message: /EEXIST/ });
  });
});
