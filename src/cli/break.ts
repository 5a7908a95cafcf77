import { noSearch } from '../engine/lookup.ts';
import { newSeed } from '../engine/search/random.ts';
import { placeWords, type TriedPlace, tallyOf, trialWords, wayWords } from '../protocol/places.ts';
import { type SearchResult, searchSeconds, searchSummary } from '../protocol/search.ts';
import { text } from '../protocol/text.ts';
import { numberOf, parse } from './arguments.ts';
import { codeOf } from './code.ts';
import { inLaboratory } from './laboratory.ts';
import { allLabs, labNamed } from './labs.ts';
import { noteTaker } from './note.ts';
import { readSettings } from './settings.ts';
import { language, wrongUse } from './usage.ts';

const options = {
  client: { type: 'string' },
  command: { type: 'string' },
  seconds: { type: 'string' },
  seed: { type: 'string' },
  runtime: { type: 'string' },
  settings: { type: 'string' },
  json: { type: 'boolean' },
} as const;

/** `dlab break <lab>`: 0 when nothing broke the code, 1 when something did, or when it cannot be run. */
export async function breakIt(args: string[]): Promise<number> {
  const { values, positionals } = parse(args, options, ['<lab>']);
  const settings = await readSettings(values.settings, values.runtime);
  const seconds = numberOf('--seconds', values.seconds, 1, searchSeconds.most) ?? settings.search.seconds;
  const seed = numberOf('--seed', values.seed, 0, 2 ** 32 - 1) ?? newSeed();
  if (values.client === undefined && values.command === undefined) {
    throw wrongUse(text('Say whose code: --client <file.ts>.', '请指明是谁的代码：--client <文件.ts>。'));
  }
  const id = positionals[0] ?? '';
  const all = await allLabs();
  const lab = labNamed(all, id);
  // Before any server is started.
  if (lab && !lab.search) throw noSearch(id);
  const note = noteTaker(values.json);
  const [client = { client: '' }] = lab ? await codeOf(lab, values, note) : [];
  return inLaboratory(all, settings, async ({ laboratory, signal, runtime }) => {
    await laboratory.open(id, signal, ({ text: words }) => note(words[language]));
    const result = await laboratory.search(client, { seconds, seed }, signal, (words) => note(words[language]));
    note('');
    const about = { lab: id, client: values.client ?? values.command ?? '', runtime: runtime() };
    process.stdout.write(values.json ? jsonLine(about, result) : plainLines(result));
    return result.found ? 1 : 0;
  });
}

function jsonLine(about: object, result: SearchResult): string {
  const { found, seed, tries, ms, orders } = result;
  const common = {
    ...about,
    found,
    seed,
    tries,
    ms,
    orders,
    ...(result.places ? { places: placesOf(result.places) } : {}),
  };
  if (!result.found) return `${JSON.stringify(common)}\n`;
  const { verdict, shrunk, faults, playbacks, file } = result;
  const line = {
    ...common,
    verdict: verdict.outcome,
    ...(verdict.name ? { name: verdict.name } : {}),
    sentence: verdict.sentence[language],
    ...(verdict.cause ? { cause: verdict.cause[language] } : {}),
    ...(verdict.reason ? { reason: verdict.reason } : {}),
    ...(verdict.line ? { line: verdict.line } : {}),
    words: shrunk.map((fault) => fault[language]),
    faults,
    playbacks,
    history: file,
  };
  return `${JSON.stringify(line)}\n`;
}

function placesOf(places: readonly TriedPlace[]): object[] {
  return places.map(({ trials, behind, ...place }) => ({
    ...place,
    ...(behind ? { behind: behind[language] } : {}),
    trials: trials.map(({ sentence, ...trial }) => ({
      ...trial,
      ...(sentence ? { sentence: sentence[language] } : {}),
    })),
  }));
}

/** A line for each place: '    release, before DEL        ✓ dies  ✗ stands still for long'. */
function mapOf(places: readonly TriedPlace[] = []): string {
  const signs = { holds: '✓', broke: '✗', unknown: '?', untried: '·', unreached: '–' } as const;
  return places
    .map((place, i) => {
      const way = place.behind?.en === places[i - 1]?.behind?.en ? undefined : place.behind;
      const head = way ? `  ${wayWords(way)[language]}\n` : '';
      const trials = place.trials.map(({ name, outcome }) => `${signs[outcome]} ${trialWords[name][language]}`);
      return `${head}    ${place.process} ${placeWords(place)[language]}: ${trials.join('  ')}\n`;
    })
    .join('');
}

function plainLines(result: SearchResult): string {
  const seed = `    --seed ${result.seed}\n`;
  const summary = searchSummary(result)[language];
  const map = mapOf(result.places);
  const isOver = tallyOf(result.places ?? []).untried === 0;
  if (!result.found) return `${isOver ? '✓' : '?'} ${summary}\n${map}${seed}`;
  const { verdict, file } = result;
  const cause = verdict.cause ? `    ${verdict.cause[language]}\n` : '';
  const line = verdict.line ? `    ${verdict.line.file}:${verdict.line.line}\n` : '';
  return `✗ ${summary}\n${cause}${line}${map}${seed}    ${file}\n`;
}
