import { dirname, resolve, sep } from 'node:path';
import { findScene, noSearch } from '../engine/lookup.ts';
import type { Judged } from '../engine/player.ts';
import { newSeed } from '../engine/search/random.ts';
import { readHistory } from '../history/read.ts';
import { labsFolder, pageFolder } from '../paths.ts';
import { type LabInfo, mine } from '../protocol/catalogue.ts';
import type { HumanError } from '../protocol/errors.ts';
import { text } from '../protocol/text.ts';
import { sharePage } from '../sharing/page.ts';
import { parse } from './arguments.ts';
import { codeOf, demandCode } from './code.ts';
import { inLaboratory } from './laboratory.ts';
import { allLabs, knownLab, labNamed } from './labs.ts';
import { noteTaker } from './note.ts';
import { searchLines } from './search-lines.ts';
import { readSettings } from './settings.ts';
import { language, wrongUse } from './usage.ts';

const options = {
  scene: { type: 'string' },
  client: { type: 'string' },
  command: { type: 'string' },
  runtime: { type: 'string' },
  settings: { type: 'string' },
  html: { type: 'string' },
  places: { type: 'boolean' },
  json: { type: 'boolean' },
} as const;

/** `dlab run <lab>`: 0 when every verdict is as the lab says, 1 when one is not, or `--places` breaks the code. */
export async function run(args: string[]): Promise<number> {
  const { values, positionals } = parse(args, options, ['<lab>']);
  const settings = await readSettings(values.settings, values.runtime);
  const id = positionals[0] ?? '';
  const all = await allLabs();
  const lab = labNamed(all, id);
  if (values.places) demandCode(values);
  if (values.places && lab && !lab.search) throw noSearch(id);
  const scenes = lab && (values.scene === undefined ? lab.scenes : [findScene(lab, values.scene)]);
  const note = noteTaker(values.json);
  const clients = lab && (await codeOf(lab, values, note));
  const wanted = (scenes ?? []).flatMap((scene) => (clients ?? []).map((client) => ({ scene: scene.id, ...client })));
  if (values.html !== undefined && wanted.length > 1) throw tooMany();
  return inLaboratory(all, settings, async ({ laboratory, signal, runtime }) => {
    await laboratory.open(id, signal, ({ text: words }) => note(words[language]));
    note('');
    const over = new AbortController();
    const ends = AbortSignal.any([signal, over.signal]);
    const runs = wanted.map((choice) => laboratory.runAside(choice, ends));
    for (const running of runs) running.catch(() => {});
    let unexpected = 0;
    let holds = true;
    try {
      for (const [i, running] of runs.entries()) {
        const judged = await running;
        if (!judged.verdict.expected) unexpected++;
        holds &&= judged.verdict.outcome === 'holds';
        const { scene = '', client = '' } = wanted[i] ?? {};
        if (values.html !== undefined) await writePage(judged.file, values.html, knownLab(all, id), wanted[i]?.mine);
        const page = values.html === undefined ? {} : { page: resolve(values.html) };
        const code = client === mine ? (values.client ?? values.command ?? '') : client;
        const about = { lab: id, scene, client: code, runtime: runtime(), ...page };
        process.stdout.write(values.json ? jsonLine(about, judged) : plainLines(about, judged));
      }
    } finally {
      over.abort();
    }
    const [whose] = clients ?? [];
    if (values.places && holds && whose) {
      const limits = { seconds: settings.search.seconds, seed: newSeed(), extent: 'whole' } as const;
      const result = await laboratory.search(whose, limits, signal, (words) => note(words[language]));
      note('');
      const about = { lab: id, client: values.client ?? values.command ?? '', runtime: runtime() };
      process.stdout.write(searchLines(about, result, values.json));
      if (result.found) return 1;
    }
    return unexpected === 0 ? 0 : 1;
  });
}

/** @param own the learner's file */
async function writePage(history: string, page: string, lab: LabInfo, own: string | undefined): Promise<void> {
  const folders = [process.cwd(), ...(own === undefined ? [] : [dirname(own)])];
  await sharePage((await readHistory(history)).history, page, {
    lab,
    mine: own,
    isOwn: (file) => folders.some((folder) => resolve(file).startsWith(folder + sep)),
    package: dirname(labsFolder),
    assets: pageFolder,
    language,
  });
}

function tooMany(): HumanError {
  return wrongUse(
    text(
      'A page shows one run: name the scene and the client (--scene, --client).',
      '一个网页只放一次运行：请指定场景和客户端（--scene、--client）。',
    ),
  );
}

interface About {
  readonly lab: string;
  readonly scene: string;
  readonly client: string;
  readonly runtime: string;
  /** What it was written to for others. */
  readonly page?: string;
}

function jsonLine(about: About, { verdict, file, duration }: Judged): string {
  const { outcome, name, expected, reason } = verdict;
  const line = {
    ...about,
    verdict: outcome,
    ...(name ? { name } : {}),
    expected,
    sentence: verdict.sentence[language],
    ...(verdict.cause ? { cause: verdict.cause[language] } : {}),
    ...(reason ? { reason } : {}),
    ...(verdict.line ? { line: verdict.line } : {}),
    ...(verdict.places?.length ? { places: verdict.places } : {}),
    duration,
    history: file,
  };
  return `${JSON.stringify(line)}\n`;
}

function plainLines({ scene, client, page }: About, { verdict, file, duration }: Judged): string {
  const sign = { holds: '✓', violated: '✗', unknown: '?', aborted: '!' }[verdict.outcome];
  const unexpected = verdict.expected
    ? ''
    : text('  (not what the lab says of this client)', '  （与实验所述不符）')[language];
  const cause = verdict.cause ? `    ${verdict.cause[language]}\n` : '';
  const seconds = (duration / 1000).toFixed(1);
  const places = [verdict.line, ...(verdict.places ?? []).map(({ line }) => line)].filter((line) => line !== undefined);
  const lines = [...new Set(places.map((place) => `    ${place.file}:${place.line}\n`))].join('');
  return `${sign} ${scene} · ${client} · ${seconds} s${unexpected}\n    ${verdict.sentence[language]}\n${cause}${lines}    ${file}\n${page ? `    ${page}\n` : ''}`;
}
