import { noSearch } from '../engine/lookup.ts';
import { codeOf } from './code.ts';
import type { Arguments } from './commands.ts';
import { inLaboratory } from './laboratory.ts';
import { allLabs, knownLab } from './labs.ts';
import { progress } from './output.ts';
import { collectResults } from './results.ts';
import { search } from './search.ts';
import { readSettings } from './settings.ts';

/** `dlab break <lab>` */
export function breakIt({ values, positionals: [id = ''] }: Arguments<'break'>): Promise<number> {
  return collectResults('break', values.junit, async (report) => {
    const settings = await readSettings(values.settings, values.runtime);
    const all = await allLabs();
    const { lab } = knownLab(all, id);
    if (!lab.search) throw noSearch(id);
    const code = await codeOf(lab, values, settings);
    await inLaboratory(all, settings, async (bench) => {
      await bench.laboratory.open(id, bench.signal, ({ text }) => progress.update(text));
      await search(bench, { lab: id, code, values, seconds: values.seconds ?? settings.search.seconds }, report);
    });
  });
}
