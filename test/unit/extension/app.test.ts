import assert from 'node:assert/strict';
import { readFile, realpath, symlink } from 'node:fs/promises';
import * as v from 'valibot';
import { parseApp } from '../../../src/break-my-service/setup/service-file/read.ts';
import { testsFolder } from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import { defaultAppFile } from '../../../src/break-my-service/setup/service-file/schema.ts';
import type { AppSearchResult } from '../../../src/common/protocol/app/results.ts';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import { text } from '../../../src/common/text/text.ts';
import { outcomeOf, resultOf, searchesOf, summaryOf } from '../../../src/common/verdicts/service-searches.ts';
import { isServiceFile, testsFolderName } from '../../../src/extension/app/file-names.ts';
import { copySample } from '../../../src/extension/app/samples.ts';
import { reportOn, resultsOf, savedSearch, withStoredNames } from '../../../src/extension/app/search-results.ts';
import { editorPaths } from '../../../src/extension/editor/editor-paths.ts';
import { regressionOutcome } from '../../../src/extension/test-explorer/test-outcome.ts';
import { AppHistory } from '../../support/histories/app-history.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

describe('Break My Service in the extension host', () => {
  const folder = scratchFolder();
  const common = { scenario: 'one', warnings: [], history: '' };

  it("recognizes its own files, but not other tools' files", () => {
    assert.ok(testsFolder.endsWith(`/${testsFolderName}`));
    assert.ok(isServiceFile(`/shop/${defaultAppFile}`, () => ''));
    assert.ok(isServiceFile('/shop/buggy.app.json', () => '{ "scenarios": {'));
    assert.ok(isServiceFile('/shop/record.app.json', () => '{ "start": "node shop.mjs" }'));
    assert.ok(!isServiceFile('/shop/tsconfig.app.json', () => '{ "compilerOptions": {} }'));
    assert.ok(!isServiceFile('/shop/app.json', assert.fail));
  });

  it('never reports a canceled search as passed, and names the scenarios that did not run', () => {
    const passed: AppSearchResult = {
      ...common,
      cases: [],
      notes: [],
      search: { found: false, places: [], seed: 1, tries: 2, ms: 1 },
    };
    const canceled = { ...passed, interrupted: true } as const;
    assert.deepEqual([passed, canceled].map(outcomeOf), ['holds', 'unknown']);
    assert.match(summaryOf(canceled).en, /^Partial result: canceled/);
    const [first] = searchesOf(['one', 'two'], [{ kind: 'search', result: passed }]);
    assert.match(first?.notes[0]?.en ?? '', /not tested.*: two\.$/);
  });

  it('shows the result before the crashes as partial, until the final one replaces it', () => {
    const search = { found: false, places: [], seed: 1, tries: 2, ms: 1 } satisfies AppSearchResult['search'];
    const passed: AppSearchResult = { ...common, cases: [], notes: [], search };
    const partial = { ...passed, awaitsCrashes: true } as const;
    assert.equal(outcomeOf(partial), 'unknown');
    assert.match(summaryOf(partial).en, /^Partial result.*Crashes have not been tested yet\.$/);
    const other = { ...passed, scenario: 'two' };
    const jobs = [partial, other, passed].map((result) => ({ kind: 'search', result }) as const);
    assert.deepEqual(searchesOf(['one', 'two'], jobs.slice(0, 1), false), [partial]);
    assert.deepEqual(searchesOf(['one', 'two'], jobs), [passed, other]);
  });

  it('counts an unconfirmed finding as undecided, and says so if no replay confirms it', () => {
    const counts = { places: [], seed: 1, tries: 2, ms: 1 };
    const passed: AppSearchResult = { ...common, cases: [], notes: [], search: { found: false, ...counts } };
    const found = (finding: Verdict['finding'], failed: number): AppSearchResult => {
      const verdict = new AppHistory().finish({ finding }).events.at(-1) as Verdict;
      const run = { schedule: [], shrunk: [], faults: [], playbacks: { of: failed, failed }, verdict, file: '' };
      return { ...passed, search: { found: true, ...counts, ...run } };
    };
    const early = found({ invariant: 'stock', unconfirmed: true }, 0);
    const shown = (results: AppSearchResult[], isOver = true): unknown[] => {
      const jobs = results.map((result) => ({ kind: 'search', result }) as const);
      return searchesOf(['one'], jobs, isOver).flatMap((one) => [outcomeOf(one), ...one.notes.map(({ en }) => en)]);
    };
    const note = 'Replays have not confirmed the earlier finding "stock".';
    assert.equal(resultOf(early), 'undecided');
    assert.deepEqual(shown([early], false), ['unconfirmed']);
    assert.deepEqual(shown([early]), ['unconfirmed', note]);
    assert.deepEqual(shown([early, found({ invariant: 'stock' }, 2)]), ['violated']);
    assert.deepEqual(shown([early, found({ invariant: 'price' }, 2)]), ['violated', note]);
    assert.deepEqual(shown([early, passed]), ['holds', note]);
  });

  it('fails a regression test with its rows, and passes it only if the invariants hold', () => {
    const replayed = (verdict: Partial<Verdict>) =>
      regressionOutcome({ ...common, ms: 1, verdict: new AppHistory().finish(verdict).events.at(-1) as Verdict });
    const rows = { columns: ['id', 'stock'], values: [['book', null]], total: 1 };
    assert.match(replayed({ finding: { invariant: 'stock', rows } }).message.en, /\nid = book, stock = NULL$/);
    const states = (['violated', 'unknown', 'holds'] as const).map(
      (outcome) => replayed({ outcome, expected: true }).state,
    );
    assert.deepEqual(states, ['failed', 'errored', 'passed']);
  });

  it('skips a known failure, and says so', () => {
    const verdict = new AppHistory().finish({ outcome: 'violated' }).events.at(-1) as Verdict;
    const { state, message } = regressionOutcome({ ...common, ms: 1, verdict, isKnown: true });
    assert.deepEqual([state, message.en.split('\n')[0]], ['skipped', 'Known failure']);
  });

  it('reports the errors of a recorded file although no scenario has a result, also after storing them', () => {
    const together = [{ send: 'POST /orders' }];
    const scenarios = { one: { together }, two: { together } };
    const file = { start: 'node shop.mjs', servers: ['postgres'], users: {}, scenarios };
    const app = parseApp('', { file: 'shop.app.json', json: JSON.stringify(file) });
    const error = { code: 'bad-app-file', text: text('No such table.', '没有这张表。') } as const;
    const jobs = [{ kind: 'error', scenario: 'one', error }] as const;
    assert.equal(resultsOf(app, ['one'], jobs, true), undefined);
    const last = { root: '', file: app.file, time: 0, ...resultsOf(app, ['one', 'two'], jobs, true) };
    const stored = v.parse(savedSearch, JSON.parse(JSON.stringify(withStoredNames(last))));
    assert.match(reportOn(stored).endpoints[0].reason.en, /"one": No such table/);
    const { reported: _, ...earlierRelease } = stored;
    assert.equal(reportOn(v.parse(savedSearch, earlierRelease)), undefined);
  });

  it('converts source paths in a workspace that is a symbolic link @posix', async () => {
    const file = await realpath(await folder.write('real/db.js', ''));
    await symlink(folder.path('real'), folder.path('link'));
    const convert = editorPaths([folder.path('link')]);
    const lines = (...files: string[]) => files.map((one) => ({ file: one, line: 1 }));
    assert.deepEqual(convert(lines(file, '/other.js')), lines(folder.path('link/db.js'), '/other.js'));
  });

  it('copies a sample only once', async () => {
    await folder.write('dist/samples/shop/a.js', 'sample');
    const copy = async () => [
      await copySample(folder.path('dist'), 'shop', folder.path(''), 'en'),
      await readFile(folder.path('shop/a.js'), 'utf8'),
    ];
    assert.deepEqual(await copy(), [true, 'sample']);
    await folder.write('shop/a.js', 'edited');
    assert.deepEqual(await copy(), [false, 'edited']);
  });
});
