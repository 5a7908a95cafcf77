import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import fc from 'fast-check';
import { junitXml } from '../../../src/cli/output/junit-xml.ts';
import { formatLines } from '../../../src/cli/output/output.ts';
import { resultsTable } from '../../../src/cli/output/results-table.ts';
import { formatSearch } from '../../../src/cli/output/search-result.ts';
import type { PointResult } from '../../../src/common/protocol/injection-results.ts';
import { text } from '../../../src/common/text/text.ts';
import { junitCases } from '../../support/junit.ts';

const awkward = fc.constantFrom('\0', '\x1b', '\n', '\r', '\ud800', '\udc00', '\uffff', '\ufffe', ']]>', '<', '&', '"');
const anyText = fc.string({ unit: fc.oneof(awkward, fc.string({ unit: 'binary', maxLength: 2 })) });

describe('CLI reports', () => {
  it('are well-formed XML for any text', () => {
    const status = fc.constantFrom('passed', 'failed', 'undecided');
    const elements = { passed: 'passed', failed: 'failure', undecided: 'error' };
    fc.assert(
      fc.property(fc.record({ suite: anyText, name: anyText, message: anyText, status }), (testCase) => {
        assert.deepEqual(
          junitCases(junitXml(testCase.name, [testCase])).map((each) => each.status),
          [elements[testCase.status]],
        );
      }),
      { seed: 1 },
    );
  });

  it('keep ordinary text in XML, without passwords or the home folder', () => {
    const name = '<锁> & "🔒"';
    const lines = [{ verbatim: join(homedir(), 'a.ts') }];
    const xml = junitXml('', [{ suite: '', name, status: 'failed', message: 'redis://:madeup123@db', lines }]);
    assert.equal(junitCases(xml)[0]?.name, name);
    assert.ok(!xml.includes('madeup123') && !xml.includes(homedir()), xml);
  });

  it('print exactly one line for each line given', () => {
    fc.assert(
      fc.property(anyText, (line) => /^(\P{Cc}*\n){2}$/u.test(formatLines([line, { verbatim: line }]))),
      { seed: 1 },
    );
  });

  it('are written only by the output module', () => {
    const cwd = join(import.meta.dirname, '../../../src/cli');
    const writers = globSync('**/*.ts', { cwd }).filter((file) =>
      /process\.std(out|err)\.write|console\.\w+\(/.test(readFileSync(join(cwd, file), 'utf8')),
    );
    assert.deepEqual(
      writers.map((file) => basename(file)),
      ['output.ts'],
    );
  });

  it('pass a search only if nothing is left to test', () => {
    const subject = { lab: 'lab', client: 'mine', runtime: 'processes' };
    const places = (outcome: PointResult['trials'][number]['outcome']): PointResult[] => [
      { process: 'A', during: 'acquire', side: 'before', command: 'SET', trials: [{ name: 'dies', outcome }] },
    ];
    const finished = { found: false, seed: 1, tries: 2, ms: 1, places: places('holds') } as const;
    assert.equal(formatSearch(subject, finished).status, 'passed');
    assert.equal(formatSearch({ ...subject, interrupted: true }, finished).status, 'undecided');
    for (const gap of [
      { places: undefined },
      { places: places('untried') },
      { places: places('unknown') },
      { places: places('unreached') },
      { untriedSituations: [text('a', 'a')] },
      { orders: { commands: 2, all: 6, played: 5, untried: 1 } },
    ]) {
      assert.equal(formatSearch(subject, { ...finished, ...gap }).status, 'undecided', JSON.stringify(gap));
    }
  });

  it('end a search of a service with an aligned table, failures first', () => {
    const table = resultsTable([
      { name: 'buy', status: 'passed', message: 'Passed.' },
      { name: '退款', status: 'undecided', message: 'word '.repeat(30) },
      { name: 'pay twice', status: 'failed', message: 'Long.', reason: 'Paid twice.' },
    ]);
    assert.deepEqual(table, [
      '',
      '  ✗ Failed     pay twice  Paid twice.',
      `  ? Undecided  退款       ${'word '.repeat(16).trimEnd()}…`,
      '  ✓ Passed     buy',
      '1 failed, 1 undecided, 1 passed',
    ]);
  });
});
