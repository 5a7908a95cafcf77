import assert from 'node:assert/strict';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import {
  containsHistory,
  dataElement,
  historyElement,
  jsonInPage,
} from '../../../../src/common/history/html-embedding.ts';
import { parseHistory, readHistory } from '../../../../src/common/history/read.ts';
import { describeLab } from '../../../../src/course/catalogue.ts';
import { readShared } from '../../../../src/course/sharing/read-run-page.ts';
import { redisLock } from '../../../../src/labs/redis-lock/lab.ts';
import { recorded } from '../../../support/histories/read-recording.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { encodedVariants } from '../../../support/text-encodings.ts';
import { anyHistory } from './random-histories.ts';

describe('history format detection', function () {
  this.timeout(60_000);
  const { write } = scratchFolder();
  const run = recorded('redis-lock/naive/crash');
  const records = [run.header, ...run.events.toSorted((a, b) => a.index - b.index)];
  const lines = records.map((line) => `${JSON.stringify(line)}\n`).join('');
  const expected = parseHistory(lines);
  let page: string;

  before(async () => {
    const shared = jsonInPage({ lab: await describeLab(redisLock), files: [] });
    page = `<!DOCTYPE html>\n<script type="application/json" id="run">${shared}</script>\n${historyElement(run)}\n`;
  });

  it('recognizes histories and exported pages under any file name', async () => {
    for (const name of ['run.htm', 'run.HTML', 'run.html', 'run.html.txt', 'run.jsonl', 'run']) {
      for (const content of [page, lines]) {
        const file = await write(name, content);
        assert.deepEqual(await readHistory(file), expected, name);
        assert.equal((await readShared(file))?.lab.id, content === page ? 'redis-lock' : undefined, name);
      }
    }
    assert.deepEqual([page, lines, '<html>', '{"type":"module"}'].map(containsHistory), [true, true, false, false]);
  });

  it('reads a page after an editor, a browser or a formatter has saved it', async () => {
    const rewritten = {
      'CR line endings': page.replaceAll('\n', '\r'),
      indented: page.replaceAll('\n', '\n    '),
      'with a comment': `\n<!-- saved from url=(0014)about:internet -->\n${page}`,
      minified: page
        .replace(/<script type="(\S+)" id="(\w+)">\n?/g, "<SCRIPT id=$2 type='$1'>")
        .replace('\n</script', '</SCRIPT'),
    };
    for (const [how, content] of [...encodedVariants(page), ...Object.entries(rewritten)]) {
      const file = await write('run.html', content);
      assert.deepEqual(await readHistory(file), expected, how);
      assert.deepEqual((await readShared(file))?.lab.title, (await describeLab(redisLock)).title, how);
    }
  });

  it('reads a history with any Unicode encoding and line ending', async () => {
    for (const [how, content] of [...encodedVariants(lines), ['CR', lines.replaceAll('\n', '\r')] as const]) {
      assert.deepEqual(await readHistory(await write('run.jsonl', content)), expected, how);
    }
  });

  it('reports an incomplete download, and locates corruption by its line in the page', async () => {
    assert.equal((await readHistory(await write('cut.html', page.slice(0, -30)))).truncated, true);
    await assert.rejects(readHistory(await write('bad.html', page.replace('"index":0', '"index":x'))), { line: 5 });
  });

  it('explains why an unsupported format cannot be read', async () => {
    const forms: [string | Buffer, RegExp][] = [
      [gzipSync(lines), /compressed/],
      [JSON.stringify(run.header, null, 2), /one JSON object per line/],
      [JSON.stringify(records), /one JSON object per line/],
      ['MIME-Version: 1.0\n\n<!DOCTYPE html><html></html>', /\.mhtml/],
    ];
    for (const [content, message] of forms) await assert.rejects(readHistory(await write('run', content)), { message });
  });

  it('finds any history in a page, and ignores tags inside scripts', () => {
    fc.assert(
      fc.property(anyHistory, fc.string(), (history, noise) => {
        const html = `${noise}<script>'<script id="history">'</script>${historyElement(history)}${noise}`;
        assert.deepEqual(parseHistory(dataElement(html, 'history')?.content ?? '').history, history);
      }),
      { numRuns: 100, seed: 1 },
    );
  });
});
