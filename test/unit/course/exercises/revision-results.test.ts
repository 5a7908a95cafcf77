import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import type { Verdict } from '../../../../src/common/protocol/history.ts';
import type { SearchResult } from '../../../../src/common/protocol/search-result.ts';
import { faultCaseSceneId, searchSceneId } from '../../../../src/common/protocol/search-scenes.ts';
import { formatProgress, type LabProgress, untouched } from '../../../../src/course/exercises/progress.ts';
import { exerciseFormat } from '../../../../src/course/exercises/progress-formats.ts';
import { recoverProgress } from '../../../../src/course/exercises/progress-recovery.ts';
import { progressAt, withSearch, withVerdict } from '../../../../src/course/exercises/revision-results.ts';

const recover = (json: string) => recoverProgress(json, exerciseFormat);

const pass = { outcome: 'holds', expected: true } as Verdict;
const fail = { outcome: 'violated', expected: false } as Verdict;
const cleanSearch: SearchResult = { found: false, places: [], seed: 1, tries: 1, ms: 1 };
const [first, second, java] = ['lock.ts@1', 'lock.ts@2', 'lock.java@1'];

function shown(lab: LabProgress, revision: string): string[] {
  const results = Object.entries(progressAt(lab, revision).results ?? {});
  return results.map(([scene, { outcome, stale }]) => `${scene} ${outcome}${stale ? ' stale' : ''}`);
}

describe('exercise results by revision', () => {
  it('keeps a failure until the code changes, and restores it if the change is undone', () => {
    const lab = [pass, fail, pass].reduce((before, verdict) => withVerdict(before, first, 'crash', verdict), untouched);
    assert.deepEqual(shown(lab, first), ['crash failed']);
    assert.deepEqual(shown(lab, second), ['crash failed stale']);
    const fixed = withVerdict(lab, second, 'crash', pass);
    assert.deepEqual([shown(fixed, first), shown(fixed, second)], [['crash failed'], ['crash passed']]);
  });

  it('keeps a search failure after a passing replay or search', () => {
    const found = withSearch(untouched, first, { found: true } as SearchResult);
    assert.deepEqual(shown(found, first), ['break failed']);
    assert.equal(withSearch(found, first, cleanSearch), found);
    assert.deepEqual(shown(withSearch(found, second, cleanSearch), second), ['break passed']);
    for (const scene of [searchSceneId, faultCaseSceneId]) {
      assert.equal(withVerdict(found, second, scene, pass), found);
      assert.deepEqual(withVerdict(untouched, first, scene, fail), found);
    }
  });

  it('counts an exception as a failure, but not an interruption or an unavoidable violation', () => {
    const recorded = (more: Partial<Verdict>): string[] =>
      shown(withVerdict(untouched, first, 'a', { ...fail, ...more }), first);
    assert.deepEqual(recorded({ outcome: 'aborted', reason: 'threw' }), ['a failed']);
    for (const reason of ['cancelled', 'starved', 'service-down'])
      assert.deepEqual(recorded({ outcome: 'aborted', reason }), []);
    assert.deepEqual(recorded({ expected: true }), []);
  });

  it("does not count one file's results for another", () => {
    const lab = withSearch(withVerdict(untouched, java, 'crash', pass), java, cleanSearch);
    assert.deepEqual([shown(lab, java), shown(lab, first)], [['crash passed', 'break passed'], []]);
  });

  it("drops old revisions, but not another file's or a scene's last result", () => {
    let lab = withVerdict(withVerdict(untouched, java, 'a', pass), first, 'b', pass);
    for (let i = 10; i < 50; i++) lab = withVerdict(lab, `lock.ts@${i}`, 'a', fail);
    assert.equal(Object.keys(lab.results ?? {}).length, 12);
    assert.deepEqual([shown(lab, java), shown(lab, 'lock.ts@49')], [['a passed'], ['b passed stale', 'a failed']]);
  });

  it('migrates progress without revisions, keeping every field and showing its results as stale', () => {
    const old = {
      scenes: { a: '2026-01-02', b: 'marked by hand' },
      untested: ['a', 'c'],
      places: '2026-01-03',
      hints: 2,
      solutionSeen: true,
      note: 'mine',
    };
    const stale = ['a passed stale', 'c untested stale', 'break passed stale'];
    assert.deepEqual(shown(old, first), stale);
    const migrated = withVerdict(old, first, 'a', pass);
    assert.partialDeepStrictEqual(migrated, old);
    assert.deepEqual(shown(migrated, first), stale.with(0, 'a passed'));
  });

  it('migrates the progress file of every earlier release', () => {
    const archives = globSync('test/compatibility/releases/*.workspace.json.br');
    assert.ok(archives.length > 0);
    for (const archive of archives) {
      const files = Object.entries<string>(JSON.parse(brotliDecompressSync(readFileSync(archive)).toString()));
      const [, json = ''] = files.find(([name]) => name.endsWith('progress.json')) ?? [];
      const lab = withVerdict(recover(json).progress.labs['redis-lock'], first, 'crash', fail);
      const { progress, damage } = recover(formatProgress({ labs: { 'redis-lock': lab } }));
      assert.equal(damage, undefined);
      assert.partialDeepStrictEqual(progress, JSON.parse(json));
      assert.deepEqual(shown(progress.labs['redis-lock'], first), ['wrong-release passed stale', 'crash failed']);
    }
  });

  it('combines both sides of a merge conflict, and skips invalid entries', () => {
    const side = (outcomes: object): string =>
      JSON.stringify({ labs: { lock: { untested: [1], results: { [first]: outcomes } } } });
    const conflict = [
      '<<<<<<< a',
      side({ a: 'failed', x: 7 }),
      '=======',
      side({ a: 'passed', b: 'passed' }),
      '>>>>>>> b',
    ];
    assert.deepEqual(shown(recover(conflict.join('\n')).progress.labs.lock, first), ['a failed', 'b passed']);
  });
});
