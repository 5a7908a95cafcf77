import assert from 'node:assert/strict';
import fc from 'fast-check';
import { DamagedHistory } from '../../../../src/common/history/damaged-history.ts';
import { parseHistory, readHistory } from '../../../../src/common/history/read.ts';
import { HumanError } from '../../../../src/common/text/errors.ts';
import { encodedVariants } from '../../../support/text-encodings.ts';
import { anyHistory, fileOf } from './random-histories.ts';

const header =
  '{"type":"run","format":1,"run":"r1","lab":"redis-lock","scene":"crash","client":"naive","runtime":"processes","startedAt":"2026-11-22T19:00:00.000Z","processes":["A"],"services":[]}';
const invoke = '{"type":"invoke","index":0,"time":10,"process":"A","operation":"acquire","op":0,"key":"k"}';
const ok = '{"type":"ok","index":1,"time":20,"process":"A","operation":"acquire","op":0,"key":"k"}';
const log = '{"type":"log","index":2,"time":15,"of":"redis","text":"锁"}';

/**
 * Parses lines in which ▸ marks an error, asserts that the error is reported at the mark, and returns its description.
 */
function parseError(...marked: string[]): string {
  const line = marked.findIndex((text) => text.includes('▸'));
  const column = marked[line]?.indexOf('▸');
  try {
    parseHistory(marked.join('\n').replace('▸', ''));
  } catch (error) {
    if (!(error instanceof DamagedHistory)) throw error;
    assert.equal(error.code, 'damaged-history');
    assert.deepEqual([error.line, error.column], [line + 1, (column ?? Number.NaN) + 1]);
    const position = `第 ${error.line} 行第 ${error.column} 列`;
    assert.ok(error.text['zh-cn'].startsWith(`历史文件 history.jsonl ${position}已损坏：`), error.text['zh-cn']);
    return /: (.*)\.$/.exec(error.text.en)?.[1] ?? error.text.en;
  }
  return 'fine';
}

describe('reading a history', () => {
  it('reads events, sorted by time', () => {
    const { history, truncated } = parseHistory(`${header}\n${invoke}\r\n${ok}\n${log}\n`);
    assert.equal(truncated, false);
    assert.equal(history.header.scene, 'crash');
    assert.deepEqual(
      history.events.map(({ index }) => index),
      [0, 2, 1],
    );
  });

  it('skips an incomplete last line and reports the truncation', () => {
    const file = Buffer.from(`${header}\n${invoke}\n${log}\n`);
    const before = Buffer.byteLength(`${header}\n${invoke}\n`);
    for (let length = before + 1; length < file.length - 1; length++) {
      const { history, truncated } = parseHistory(file.subarray(0, length));
      assert.deepEqual([truncated, history.events.length], [true, 1], `cut at ${length}`);
    }
    const whole = parseHistory(file.subarray(0, -1));
    assert.deepEqual([whole.truncated, whole.history.events.length], [false, 2]);
  });

  const cases: [string, string[], string][] = [
    ['an empty file', ['▸'], 'the file is empty'],
    ['a truncated first line', ['▸{"type":"ru'], 'the run was killed before its first line was written'],
    ['an event before the header', [invoke.replace('"inv', '▸"inv'), ''], '"type" must be "run", but is "invoke"'],
    [
      'a second header',
      [header, header.replace('"run"', '▸"run"'), ''],
      '"type" must be one of "invoke", "ok", "fail", "info", "watch", "fault", "state", "life", "log", "verdict", but is "run"',
    ],
    ['a line that is not JSON', [header, '▸hello', ''], "invalid JSON (unexpected character 'h')"],
    ['a truncated line', [header, '{"type":"log","ind▸', log], 'invalid JSON (unexpected end of line)'],
    ['a missing comma', [header, '{"type":"log" ▸"index":0}', ''], `invalid JSON (unexpected character '"')`],
    ['a truncated keyword', [header, '{"value":tru▸}', ''], "invalid JSON (unexpected character '}')"],
    ['a leading zero', [header, '{"type":"log","index":0▸1}', ''], "invalid JSON (unexpected character '1')"],
    ['a number without digits', [header, '{"index":-▸}', ''], "invalid JSON (unexpected character '}')"],
    ['a bad escape', [header, '{"type":"\\▸x"}', ''], 'invalid JSON (write a backslash as \\\\)'],
    ['trailing text after the object', [header, `${log}▸,`, ''], "invalid JSON (unexpected character ',')"],
    ['a missing field', [header, '▸{"type":"log","index":0,"time":1,"of":"A"}', ''], '"text" is missing'],
    ['a field of the wrong type', [header, log.replace('15', '▸"15"'), ''], '"time" must be a number, but is "15"'],
    ['a fractional time', [header, log.replace('15', '▸15.5'), ''], '"time" must be an integer, but is 15.5'],
    ['a negative time', [header, log.replace('15', '▸-15'), ''], '"time" must be at least 0, but is -15'],
    [
      'a line number of 0',
      [header, invoke.replace('}', ',"line":{"file":"a","line":▸0}}'), ''],
      '"line.line" must be at least 1, but is 0',
    ],
    ['a number instead of an event', [header, '▸7', ''], 'the line must be an object, but is 7'],
    [
      'a duplicate index',
      [header, invoke, ok.replace('"index":1', '"index":▸0'), ''],
      'the index must be greater than 0',
    ],
    [
      'a completion without an invocation',
      [header, ok.replace('"op":', '"op":▸'), ''],
      'operation 0 was never invoked',
    ],
    [
      'a duplicate completion',
      [header, invoke, ok, ok.replace('"index":1', '"index":2').replace('"op":', '"op":▸'), ''],
      'operation 0 has already completed',
    ],
    [
      'a duplicate invocation',
      [header, invoke, invoke.replace('"index":0', '"index":1').replace('"op":', '"op":▸'), ''],
      'operation 0 was already invoked',
    ],
    ["another process's completion", [header, invoke, ok.replace('"A"', '▸"B"'), ''], 'operation 0 belongs to A'],
    [
      "another operation's completion",
      [header, invoke, ok.replace('"acq', '▸"re-acq'), ''],
      "operation 0 was invoked as 'acquire'",
    ],
    [
      'a decreasing timestamp',
      [header, invoke, ok.replace('20', '▸9'), ''],
      "A's timestamp is earlier than its previous timestamp, 10",
    ],
    [
      'an acquire without a key',
      [header, `▸${invoke.replace(',"key":"k"', '')}`, ''],
      'the acquire operation must have a "key"',
    ],
  ];
  for (const [what, lines, message] of cases)
    it(`locates the error for ${what}`, () => assert.equal(parseError(...lines), message));

  it('accepts command events that a busy client reports after a later operation event', () => {
    const command = '"process":"A","operation":"redis.set","op":1,"parent":0,"service":"redis"}';
    const lines = [
      ...[header, invoke, `{"type":"invoke","index":1,"time":11,${command}`],
      ...[ok.replace('"index":1', '"index":2'), `{"type":"ok","index":3,"time":19,${command}`],
    ];
    assert.equal(parseHistory(`${lines.join('\n')}\n`).history.events.length, 4);
    const back = `{"type":"ok","index":3,"time":▸9,${command}`;
    assert.equal(
      parseError(...lines.slice(0, 4), back, ''),
      "A's timestamp is earlier than its previous timestamp, 11",
    );
  });

  it('reads a file that an editor, Windows or PowerShell has re-encoded', () => {
    const clean = [header, invoke, ok, log, ''].join('\n');
    const { history } = parseHistory(clean);
    for (const [how, bytes] of encodedVariants(clean)) assert.deepEqual(parseHistory(bytes).history, history, how);
    const blank = `${clean.replace(invoke, `\n   \n${invoke}`)}\r\n\n`;
    assert.deepEqual(parseHistory(blank), { history, truncated: false });
  });

  it('locates invalid UTF-8', () => {
    const file = Buffer.from(`${header}\n${log}\n`);
    file[file.indexOf('锁')] = 0xff;
    assert.throws(() => parseHistory(file), { line: 2, column: log.indexOf('锁') + 1 });
  });

  it('rejects another format version with a specific error code', () => {
    assert.throws(() => parseHistory(`${header.replace('"format":1', '"format":2')}\n`), { code: 'foreign-history' });
  });

  it('names a missing file', async () => {
    await assert.rejects(readHistory('/nowhere/run.jsonl'), {
      code: 'no-history',
      message: /\/nowhere\/run\.jsonl.*ENOENT/,
    });
    await assert.rejects(readHistory(import.meta.dirname), { code: 'no-history' });
  });

  it('handles deep nesting without overflowing the stack', () => {
    const deep = `${'['.repeat(50_000)}${']'.repeat(50_000)}`;
    assert.equal(
      parseError(header, log.replace('"锁"', `${deep.slice(0, 999)}▸${deep.slice(999)}`), ''),
      'arrays and objects are nested more than 1000 levels deep',
    );
    const allowed = `▸${'['.repeat(999)}${']'.repeat(999)}`;
    assert.equal(parseError(header, log.replace('"锁"', allowed), ''), '"text" must be a string, but is Array');
    assert.throws(() => parseHistory(`${header}\n${log.replace('"锁"', deep.slice(1))}\n`), {
      code: 'damaged-history',
    });
  });

  it('round-trips any valid history', () => {
    fc.assert(
      fc.property(anyHistory, (history) => {
        assert.deepEqual(parseHistory(fileOf(history)), { history, truncated: false });
      }),
      { numRuns: 300, seed: 3 },
    );
  });

  it('either reads a corrupted file or reports the position of the error', () => {
    let read = 0;
    const corruption = fc.tuple(
      anyHistory,
      fc.nat(),
      fc.constantFrom('flip', 'cut', 'drop', 'insert'),
      fc.nat({ max: 255 }),
    );
    fc.assert(
      fc.property(corruption, ([history, where, how, byte]) => {
        const file = corrupt(Buffer.from(fileOf(history)), where, how, byte);
        try {
          parseHistory(file);
          read++;
        } catch (error) {
          if (error instanceof HumanError && error.code === 'foreign-history') return;
          assert.ok(error instanceof DamagedHistory, `${error}`);
          const lines = file.toString('utf8').split('\n');
          const line = lines[error.line - 1];
          assert.ok(line !== undefined, `line ${error.line} of ${lines.length}`);
          assert.ok(error.column >= 1 && error.column <= line.length + 1, `column ${error.column} of ${line.length}`);
        }
      }),
      { numRuns: 1_000, seed: 4 },
    );
    assert.ok(read > 100 && read < 900, `${read} were still readable`);
  });
});

function corrupt(file: Buffer, where: number, how: string, byte: number): Buffer {
  const at = where % file.length;
  if (how === 'cut') return file.subarray(0, at);
  const tail = file.subarray(how === 'insert' ? at : at + 1);
  return Buffer.concat([file.subarray(0, at), Buffer.from(how === 'drop' ? [] : [byte]), tail]);
}
