/**
 * Tests third-party libraries with each lab's scenes and fault search. Writes the result tables to docs/reference/libraries.md
 * and its Chinese translation. For each table cell, one history is saved in out/libraries/. The script exits with code
 * 1 if a result differs from the expected result in test/fixtures/library-results.ts.
 * Usage: npm run libraries -- [lab…] [--times 10] [--seconds 120]
 */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Library, librariesIn } from '../../src/common/course/library-list.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import type { SavedRun } from '../../src/course/session/run-presenter.ts';
import { versionOf } from '../../src/engine/toolchains/library-files.ts';
import { labs } from '../../src/labs/index.ts';
import { type LibraryRuns, runLibrary, unexpectedResults } from '../../test/support/labs/library-runs.ts';
import { root } from '../setup/project-paths.ts';
import { exitWithUsage } from '../usage.ts';
import { extraScenesOf } from './long-lease-scene.ts';
import { type Cell, type Result, writeTables } from './result-tables.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { times: { type: 'string', default: '10' }, seconds: { type: 'string', default: '120' } },
});
const [times, seconds] = [Number(values.times), Number(values.seconds)];
const known = labs.filter(({ id }) => librariesIn(id).length > 0);
const wanted = known.filter(({ id }) => positionals.length === 0 || positionals.includes(id));
if (wanted.length < positionals.length || !(times >= 1) || !(seconds >= 1)) {
  exitWithUsage('libraries -- [lab…] [--times 10] [--seconds 120]', known);
}

const out = join(root, 'out', 'libraries');

/** Outcomes from worst to best. Each table cell shows the worst outcome among its runs. */
const severity: readonly Verdict['outcome'][] = ['violated', 'aborted', 'unknown', 'holds'];

function cellOf(library: Library, scene: string, runs: readonly SavedRun[]): Cell {
  const [worst] = runs.toSorted((a, b) => severity.indexOf(a.verdict.outcome) - severity.indexOf(b.verdict.outcome));
  if (!worst) throw new Error('Each scene must run at least once.');
  cpSync(worst.file, join(out, `${library.id}-${scene}.jsonl`));
  const alike = runs.filter(({ verdict }) => verdict.outcome === worst.verdict.outcome).length;
  return { ...worst.verdict, alike, runs: runs.length };
}

function resultOf(library: Library, { scenes, search }: LibraryRuns): Result {
  if (search.found) cpSync(search.file, join(out, `${library.id}-break.jsonl`));
  const cells = Object.fromEntries([...scenes].map(([scene, runs]) => [scene, cellOf(library, scene, runs)]));
  return { title: library.title, version: versionOf(library), scenes: cells, search };
}

for (const lab of wanted) {
  const results: Result[] = [];
  for (const library of librariesIn(lab.id)) {
    const runs = await runLibrary(lab, library, { times, seconds });
    results.push(resultOf(library, runs));
    for (const line of unexpectedResults(library, runs)) {
      console.log(`✗ ${library.id} · ${line}`);
      process.exitCode = 1;
    }
  }
  writeTables(lab.id, [...(await describeLab(lab)).scenes, ...extraScenesOf(lab.id)], results);
}
