import { noSearch } from '../../course/lookup.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { allLabs, knownLab } from '../find-labs.ts';
import type { Report } from '../output/collect-results.ts';
import { progress } from '../output/output.ts';
import { resolveClient } from '../resolve-client.ts';
import { search } from '../run-search.ts';
import { readSettings } from '../settings-file.ts';
import { withLabSession } from '../with-lab-session.ts';

/** `dlab break <lab>` */
export async function breakLab(id: string, values: Arguments<'break'>['values'], report: Report): Promise<void> {
  const settings = await readSettings(values.settings, values.runtime);
  const all = await allLabs();
  const { lab } = knownLab(all, id);
  if (!lab.search) throw noSearch(id);
  const code = await resolveClient(lab, values, settings);
  await withLabSession(all, settings, async (context) => {
    await context.session.open(id, context.signal, ({ text }) => progress.update(text));
    await search(context, { lab: id, code, values, settings }, report);
  });
}
