/**
 * Searches the answers, the solution and the reference of a lab for what breaks them, as a learner's code is searched, and says at which places it does:
 * `npm run test:places -- <lab> [--seconds 60] [--brief] [file…]`, on processes; `--brief` leaves out chance, and ends with the first break.
 * Exit code 1 when a right one broke, or a wrong one held that `docs/search.md` does not leave to a scene.
 * Of other files those are wrong that lie in a folder `wrong` or `searched`; `reference` stands for the lab's.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { answersOf, asFile, searchedAnswersOf } from '../src/authoring/answers.ts';
import { labs } from '../src/labs/index.ts';
import { labsFolder } from '../src/paths.ts';
import { mine } from '../src/protocol/catalogue.ts';
import { placeWords, tallyOf, trialWords } from '../src/protocol/places.ts';
import type { SearchResult } from '../src/protocol/search.ts';
import { sweep } from '../src/runtimes/leftovers.ts';
import { testLaboratory } from '../test/support/laboratory.ts';
import { leftToScenes } from './left-to-scenes.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seconds: { type: 'string' }, brief: { type: 'boolean' } },
});
const [id, ...named] = positionals;
const seconds = Number(values.seconds ?? 60);
const searched = labs.filter(({ search }) => search);
const lab = searched.find((known) => known.id === id);
if (!lab || !(seconds > 0)) {
  const ids = searched.map((known) => known.id).join('|');
  process.stderr.write(`usage: npm run test:places -- <${ids}> [--seconds 60] [--brief] [file…]\n`);
  process.exit(2);
}
const reference = 'reference';
const left = new Set(leftToScenes().flatMap((one) => (one.lab === lab.id ? one.answer : [])));
const answers = [
  ...[...answersOf(lab), ...searchedAnswersOf(lab)].filter((answer) => !left.has(answer.id)).map(({ file }) => file),
  join(labsFolder, lab.exercise.solution),
  ...lab.clients.flatMap(({ id }) => (id === reference ? id : [])),
];
const files = named.length > 0 ? named.map((file) => (file === reference ? file : resolve(file))) : answers;

function linesOf(file: string, result: SearchResult, isWrong: boolean): string {
  const { places = [], tries, ms, orders } = result;
  const { trials, ...others } = tallyOf(places);
  const odd = Object.entries(others).flatMap(([outcome, count]) => (count > 0 ? [`, ${count} ${outcome}`] : []));
  const ordered = orders ? `; ${orders.all - orders.untried} of ${orders.all} orders` : '';
  const sign = isWrong === result.found ? '✓' : '✗';
  const came = result.found ? (result.verdict.name ?? result.verdict.reason ?? '') : 'held';
  const lines = [
    `${sign} ${basename(file)}: ${came} after ${tries} tries in ${Math.round(ms / 1000)} s; ${places.length} places, ${trials} trials${odd.join('')}${ordered}`,
  ];
  if (result.found) lines.push(`${result.verdict.sentence.en} ${result.shrunk.map(({ en }) => en).join(' ')}`);
  else lines.push(...(result.untriedSituations ?? []).map(({ en }) => `Not tried: ${en}`));
  for (const place of places) {
    for (const { name, outcome, sentence } of place.trials) {
      if (outcome === 'holds' || outcome === 'untried') continue;
      lines.push(`${place.process} ${placeWords(place).en}, ${trialWords[name].en}: ${sentence?.en ?? outcome}`);
    }
  }
  return `${lines.join('\n      ')}\n`;
}

await sweep();
const folder = await mkdtemp(join(tmpdir(), 'dlab-places-'));
const laboratory = await testLaboratory([lab], { runtime: 'processes', historyFolder: folder });
const never = new AbortController().signal;
let amiss = 0;
try {
  await laboratory.open(lab.id, never, () => {});
  for (const file of files) {
    const result = await asFile(lab, file, (own) =>
      laboratory.search(
        own === reference ? { client: reference } : { client: mine, mine: own },
        { seconds, seed: 1, extent: values.brief ? 'brief' : undefined },
        never,
        () => {},
      ),
    );
    const isWrong = /[/\\](wrong|searched)[/\\]/.test(file);
    if (isWrong !== result.found) amiss += 1;
    process.stdout.write(linesOf(file, result, isWrong));
  }
} finally {
  await laboratory.close();
  await rm(folder, { recursive: true, force: true });
}
process.exit(amiss > 0 ? 1 : 0);
