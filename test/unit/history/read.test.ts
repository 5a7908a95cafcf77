import assert from 'node:assert/strict';
import fc from 'fast-check';
import { DamagedHistory } from '../../../src/history/damaged-history.ts';
import { parseHistory, readHistory } from '../../../src/history/read.ts';
import { HumanError } from '../../../src/protocol/errors.ts';
import { encodedVariants } from '../../support/text-encodings.ts';
import { anyHistory, fileOf } from './random-histories.ts';

const header =
  '{"type":"run","format":1,"run":"r1","lab":"redis-lock","scene":"crash","client":"naive","runtime":"processes","startedAt":"2026-11-22T19:00:00.000Z","processes":["A"],"services":[]}';
const invoke = '{"type":"invoke","index":0,"time":10,"process":"A","operation":"acquire","op":0,"key":"k"}';
const ok = '{"type":"ok","index":1,"time":20,"process":"A","operation":"acquire","op":0,"key":"k"}';
const log = '{"type":"log","index":2,"time":15,"of":"redis","text":"锁"}';

/** What is said of a file whose damage is marked with ▸: the mark must be where the error says. */
function damage(...marked: string[]): string {
  const line = marked.findIndex((text) => text.includes('▸'));
  const column = marked[line]?.indexOf('▸');
  try {
    parseHistory(marked.join('\n').replace('▸', ''));
  } catch (error) {
    if (!(error instanceof DamagedHistory)) throw error;
    assert.equal(error.code, 'damaged-history');
    assert.deepEqual([error.line, error.column], [line + 1, (column ?? Number.NaN) + 1]);
    const place = `第 ${error.line} 行第 ${error.column} 列`;
    assert.ok(error.text['zh-cn'].startsWith(`历史文件 history.jsonl ${place}已损坏：`), error.text['zh-cn']);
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

  it('leaves an unfinished last line out and says so', () => {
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
    ['a torn first line', ['▸{"type":"ru'], 'the run was killed before its first line was written'],
    ['an event before the header', [invoke.replace('"inv', '▸"inv'), ''], '"type" must be "run", but is "invoke"'],
    [
      'a second header',
      [header, header.replace('"run"', '▸"run"'), ''],
      '"type" must be one of "invoke", "ok", "fail", "info", "watch", "fault", "state", "life", "log", "verdict", but is "run"',
    ],
    ['a line that is not JSON', [header, '▸hello', ''], "this is not JSON: 'h' cannot stand here"],
    ['a line cut short', [header, '{"type":"log","ind▸', log], 'this is not JSON: the line ends here'],
    ['a missing comma', [header, '{"type":"log" ▸"index":0}', ''], `this is not JSON: '"' cannot stand here`],
    ['a word cut short', [header, '{"value":tru▸}', ''], "this is not JSON: '}' cannot stand here"],
    ['a zero too many', [header, '{"type":"log","index":0▸1}', ''], "this is not JSON: '1' cannot stand here"],
    ['a number without digits', [header, '{"index":-▸}', ''], "this is not JSON: '}' cannot stand here"],
    ['a bad escape', [header, '{"type":"\\▸x"}', ''], 'this is not JSON: write a backslash as \\\\'],
    ['something after the object', [header, `${log}▸,`, ''], "this is not JSON: ',' cannot stand here"],
    ['a missing field', [header, '▸{"type":"log","index":0,"time":1,"of":"A"}', ''], '"text" is missing'],
    ['a field of the wrong type', [header, log.replace('15', '▸"15"'), ''], '"time" must be a number, but is "15"'],
    ['half a nanosecond', [header, log.replace('15', '▸15.5'), ''], '"time" must be a whole number, but is 15.5'],
    ['a negative time', [header, log.replace('15', '▸-15'), ''], '"time" must be at least 0, but is -15'],
    [
      'a line number 0',
      [header, invoke.replace('}', ',"line":{"file":"a","line":▸0}}'), ''],
      '"line.line" must be at least 1, but is 0',
    ],
    ['a number for an event', [header, '▸7', ''], 'the line must be an object, but is 7'],
    ['an index twice', [header, invoke, ok.replace('"index":1', '"index":▸0'), ''], 'the index must be above 0'],
    ['a completion alone', [header, ok.replace('"op":', '"op":▸'), ''], 'operation 0 was never invoked'],
    [
      'an operation that ends twice',
      [header, invoke, ok, ok.replace('"index":1', '"index":2').replace('"op":', '"op":▸'), ''],
      'operation 0 has ended before',
    ],
    [
      'an operation that begins twice',
      [header, invoke, invoke.replace('"index":0', '"index":1').replace('"op":', '"op":▸'), ''],
      'operation 0 has begun before',
    ],
    ["another process's completion", [header, invoke, ok.replace('"A"', '▸"B"'), ''], "operation 0 is A's"],
    [
      "another operation's completion",
      [header, invoke, ok.replace('"acq', '▸"re-acq'), ''],
      "operation 0 is 'acquire'",
    ],
    ['a process whose time goes back', [header, invoke, ok.replace('20', '▸9'), ''], "A's time went back from 10"],
    ['an acquire of nothing', [header, `▸${invoke.replace(',"key":"k"', '')}`, ''], 'an acquire must name its "key"'],
  ];
  for (const [what, lines, said] of cases)
    it(`says where the damage is: ${what}`, () => assert.equal(damage(...lines), said));

  it('reads what a busy client has told late: of its commands after what it was asked for next', () => {
    const command = '"process":"A","operation":"redis.set","op":1,"parent":0,"service":"redis"}';
    const lines = [
      ...[header, invoke, `{"type":"invoke","index":1,"time":11,${command}`],
      ...[ok.replace('"index":1', '"index":2'), `{"type":"ok","index":3,"time":19,${command}`],
    ];
    assert.equal(parseHistory(`${lines.join('\n')}\n`).history.events.length, 4);
    const back = `{"type":"ok","index":3,"time":▸9,${command}`;
    assert.equal(damage(...lines.slice(0, 4), back, ''), "A's time went back from 11");
  });

  it('reads what an editor, Windows or PowerShell has saved anew', () => {
    const clean = [header, invoke, ok, log, ''].join('\n');
    const { history } = parseHistory(clean);
    for (const [how, bytes] of encodedVariants(clean)) assert.deepEqual(parseHistory(bytes).history, history, how);
    const cells = clean.replace(/^.+$/gm, (line) => `"${line.replaceAll('"', '""')}"`);
    assert.deepEqual(parseHistory(`\ufeff${cells}`).history, history, 'as a column of a spreadsheet');
    const blank = `${clean.replace(invoke, `\n   \n${invoke}`)}\r\n\n`;
    assert.deepEqual(parseHistory(blank), { history, truncated: false });
  });

  it('says where bytes are not UTF-8', () => {
    const file = Buffer.from(`${header}\n${log}\n`);
    file[file.indexOf('锁')] = 0xff;
    assert.throws(() => parseHistory(file), { line: 2, column: log.indexOf('锁') + 1 });
  });

  it('refuses the format of another version by name', () => {
    assert.throws(() => parseHistory(`${header.replace('"format":1', '"format":2')}\n`), { code: 'foreign-history' });
  });

  it('says which file is not there', async () => {
    await assert.rejects(readHistory('/nowhere/run.jsonl'), {
      code: 'no-history',
      message: /\/nowhere\/run\.jsonl.*ENOENT/,
    });
    await assert.rejects(readHistory(import.meta.dirname), { code: 'no-history' });
  });

  it('does not choke on deep nesting', () => {
    const deep = `${'['.repeat(50_000)}${']'.repeat(50_000)}`;
    assert.equal(
      damage(header, log.replace('"锁"', `${deep.slice(0, 999)}▸${deep.slice(999)}`), ''),
      'arrays and objects are nested more than 1000 levels deep',
    );
    const allowed = `▸${'['.repeat(999)}${']'.repeat(999)}`;
    assert.equal(damage(header, log.replace('"锁"', allowed), ''), '"text" must be a string, but is Array');
    assert.throws(() => parseHistory(`${header}\n${log.replace('"锁"', deep.slice(1))}\n`), {
      code: 'damaged-history',
    });
  });

  it('gives back any history that was written', () => {
    fc.assert(
      fc.property(anyHistory, (history) => {
        assert.deepEqual(parseHistory(fileOf(history)), { history, truncated: false });
      }),
      { numRuns: 300, seed: 3 },
    );
  });

  it('reads a damaged file or says where it is damaged, and nothing else', () => {
    let read = 0;
    const wounded = fc.tuple(
      anyHistory,
      fc.nat(),
      fc.constantFrom('flip', 'cut', 'drop', 'insert'),
      fc.nat({ max: 255 }),
    );
    fc.assert(
      fc.property(wounded, ([history, where, how, byte]) => {
        const file = wound(Buffer.from(fileOf(history)), where, how, byte);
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

function wound(file: Buffer, where: number, how: string, byte: number): Buffer {
  const at = where % file.length;
  if (how === 'cut') return file.subarray(0, at);
  const tail = file.subarray(how === 'insert' ? at : at + 1);
  return Buffer.concat([file.subarray(0, at), Buffer.from(how === 'drop' ? [] : [byte]), tail]);
}
