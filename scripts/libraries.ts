/**
 * Plays libraries in the scenes of their labs, strikes them at every place between two of their commands, and writes what came
 * of it into docs/libraries.md and its Chinese twin: `npm run libraries -- [lab…] [--times 10] [--seconds 120]`, on processes.
 * A history of each cell is kept in out/libraries/.
 */
import { copyFile, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { describeLab } from '../src/engine/catalogue.ts';
import type { Lab } from '../src/engine/lab.ts';
import type { Laboratory } from '../src/engine/laboratory.ts';
import type { Judged } from '../src/engine/player.ts';
import { labs } from '../src/labs/index.ts';
import { builtLibrary } from '../src/libraries/build.ts';
import { versionOf } from '../src/libraries/library.ts';
import type { Verdict } from '../src/protocol/history.ts';
import { type Library, librariesIn } from '../src/protocol/libraries.ts';
import { searchSummary } from '../src/protocol/search.ts';
import { sweep } from '../src/runtimes/leftovers.ts';
import { testLaboratory } from '../test/support/laboratory.ts';
import { longLease, title as longLeaseTitle } from './libraries/long-lease.ts';
import { type Cell, type Result, writeTables } from './libraries/tables.ts';
import { root } from './setup/places.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { times: { type: 'string', default: '10' }, seconds: { type: 'string', default: '120' } },
});
const [times, seconds] = [Number(values.times), Number(values.seconds)];
const known = labs.filter(({ id }) => librariesIn(id).length > 0);
const wanted = known.filter(({ id }) => positionals.length === 0 || positionals.includes(id));
if (wanted.length < positionals.length || !(times >= 1) || !(seconds >= 1)) {
  const ids = known.map(({ id }) => id).join('|');
  process.stderr.write(`usage: npm run libraries -- [${ids}]… [--times 10] [--seconds 120]\n`);
  process.exit(2);
}

const never = new AbortController().signal;
const out = join(root, 'out', 'libraries');

/** The worst first: of the runs of a cell, that is the one to be shown. */
const severity: readonly Verdict['outcome'][] = ['violated', 'aborted', 'unknown', 'holds'];

async function cellOf(library: Library, scene: string, runs: readonly Judged[]): Promise<Cell> {
  const [worst] = [...runs].sort((a, b) => severity.indexOf(a.verdict.outcome) - severity.indexOf(b.verdict.outcome));
  if (!worst) throw new Error('A scene has to be played once at the least.');
  await copyFile(worst.file, join(out, `${library.id}-${scene}.jsonl`));
  const { outcome, sentence, cause } = worst.verdict;
  const alike = runs.filter(({ verdict }) => verdict.outcome === outcome).length;
  console.log(`${library.id} · ${scene}: ${outcome} ${alike} of ${runs.length}\n    ${sentence.en} ${cause?.en ?? ''}`);
  return { outcome, alike, plays: runs.length, sentence, ...(cause ? { cause } : {}) };
}

async function play(laboratory: Laboratory, lab: Lab, library: Library): Promise<Result> {
  const code = { client: library.id, program: await builtLibrary(library, ({ en }) => console.log(en), never) };
  const scenes = await Promise.all(
    lab.scenes.map(async ({ id: scene }) => {
      const plays = Array.from({ length: times }, () => laboratory.runAside({ scene, ...code }, never));
      return [scene, await cellOf(library, scene, await Promise.all(plays))] as const;
    }),
  );
  const search = await laboratory.search(code, { seconds, seed: 1 }, never, () => {});
  if (search.found) await copyFile(search.file, join(out, `${library.id}-break.jsonl`));
  console.log(`${library.id} · break: ${searchSummary(search).en}`);
  const { places = [] } = search;
  return { title: library.title, version: versionOf(library), scenes: Object.fromEntries(scenes), places };
}

await mkdir(out, { recursive: true });
await sweep();
for (const given of wanted) {
  const info = await describeLab(given);
  const more = given.id === 'redis-lock' ? [{ ...longLease, title: longLeaseTitle }] : [];
  const lab = { ...given, scenes: [...given.scenes, ...more] };
  const historyFolder = await mkdtemp(join(tmpdir(), 'dlab-libraries-'));
  const laboratory = await testLaboratory([lab], { runtime: 'processes', historyFolder }, undefined, undefined, [info]);
  try {
    await laboratory.open(lab.id, never, () => {});
    const results: Result[] = [];
    for (const library of librariesIn(lab.id)) results.push(await play(laboratory, lab, library));
    writeTables(lab.id, [...info.scenes, ...more], results);
  } finally {
    await laboratory.close();
    await rm(historyFolder, { recursive: true, force: true });
  }
}
