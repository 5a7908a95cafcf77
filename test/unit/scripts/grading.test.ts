import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { findSubmissions } from '../../../scripts/grading/find-submissions.ts';
import { requireStarted, sceneGrade } from '../../../scripts/grading/grade-solution.ts';
import { appendResult, categoryOf, type Result, readResults } from '../../../scripts/grading/results.ts';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import { labs } from '../../../src/labs/index.ts';
import { recordedFailure } from '../../support/histories/search-failures.ts';

describe('batch grading', () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'dlab-grading-'));
  });
  after(() => rmSync(folder, { recursive: true }));

  it('reads the lab and the label from each path', () => {
    for (const name of ['saga/right/a.py', 'tcc/wrong/b.go', 'tcc/wrong/notes.md', 'unlabeled.ts']) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), '');
    }
    const found = findSubmissions(folder, labs).map(({ lab, kind }) => `${lab.id} ${kind}`);
    assert.deepEqual(found, ['saga right', 'tcc wrong']);
    assert.throws(() => findSubmissions(join(folder, 'unlabeled.ts'), labs), /no lab ID/);
  });

  it('counts an inconclusive scene as a rejection, but not as a catch', () => {
    assert.equal(sceneGrade('wrong', { outcome: 'unknown' }), 'incomplete');
    assert.equal(sceneGrade('right', { outcome: 'unknown' }), 'failed');
    assert.equal(sceneGrade('wrong', { outcome: 'aborted', reason: 'hung' }), 'failed');
  });

  it('does not grade a program that failed to start', () => {
    const verdictOf = (name: string): Verdict => recordedFailure(name).failing.verdict as Verdict;
    assert.throws(() => requireStarted(verdictOf('missing-python-package')), { code: 'did-not-start' });
    assert.doesNotThrow(() => requireStarted(verdictOf('release-insists-on-quorum')));
  });

  it('keeps unexpected results when resuming, but not solutions that could not be tested', () => {
    const file = join(folder, 'results.jsonl');
    for (const verdict of ['passed', 'incomplete', 'error'])
      appendResult(file, { key: verdict, kind: 'wrong', verdict } as Result);
    assert.deepEqual([...readResults(file).keys()], ['passed', 'incomplete']);
    appendFileSync(file, '{"key":');
    assert.throws(() => readResults(file), /Line 4 /);
  });

  it('counts a wrong solution as caught only if a run failed', () => {
    const verdicts = ['failed', 'passed', 'incomplete', 'does-not-compile'] as const;
    assert.deepEqual(
      verdicts.map((verdict) => categoryOf({ kind: 'wrong', verdict })),
      ['caught', 'missed', 'incomplete', 'did not compile'],
    );
  });
});
