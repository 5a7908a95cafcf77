import { noSearch } from '../engine/lookup.ts';
import { newSeed } from '../engine/search/random.ts';
import { searchSeconds } from '../protocol/search.ts';
import { numberOf, parse } from './arguments.ts';
import { codeOf, demandCode } from './code.ts';
import { inLaboratory } from './laboratory.ts';
import { allLabs, labNamed } from './labs.ts';
import { noteTaker } from './note.ts';
import { searchLines } from './search-lines.ts';
import { readSettings } from './settings.ts';
import { language } from './usage.ts';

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
  demandCode(values);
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
    process.stdout.write(searchLines(about, result, values.json));
    return result.found ? 1 : 0;
  });
}
