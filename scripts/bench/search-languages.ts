/**
 * Measures a complete search of each lab's solution in each language. Each search has its own session, so that none
 * inherits the servers of another. Building the program is not measured. CPU time is that of the whole machine, because
 * nothing waits for a program whose client was killed.
 */
import { existsSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { exerciseLanguageIds, exerciseLanguages } from '../../src/common/protocol/exercise-languages.ts';
import { isComplete, searchSeconds } from '../../src/common/protocol/search-result.ts';
import { labs } from '../../src/labs/index.ts';
import { withLab } from '../../test/support/labs/with-labs.ts';
import { runSearch } from '../../test/support/search/search-runs.ts';
import { digits, printTable } from './statistics.ts';

const limits = { seconds: searchSeconds.max, seed: 1, extent: 'brief' } as const;

const busyMs = (): number => cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0);

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string', default: exerciseLanguageIds.join() } },
});

const rows: string[][] = [];
for (const lab of labs.filter(({ id }) => positionals.includes(id))) {
  let baseline: number | undefined;
  for (const id of exerciseLanguageIds.filter((one) => values.only.split(',').includes(one))) {
    const { name, extension } = exerciseLanguages[id];
    const file = join(labsFolder, lab.id, `solution${extension}`);
    if (!existsSync(file)) continue;
    let before: number | undefined;
    const started = (): void => {
      before ??= busyMs();
    };
    const { result, lines } = await withLab(lab, (open) =>
      runSearch(open, lab, { id, kind: 'right', file }, limits, started),
    );
    const cost = (busyMs() - (before ?? 0)) / result.tries;
    if (result.found || !isComplete(result)) {
      console.error(`The ${name} solution did not pass, so its time is not comparable. ${lines.join('\n')}`);
      process.exitCode = 1;
    }
    baseline ??= result.ms;
    const times = [digits(result.ms / 1000, 1), digits(result.ms / baseline, 2), digits(cost, 0)];
    rows.push([lab.id, name, String(result.tries), ...times]);
  }
}
printTable(['complete search', 'language', 'runs', 'seconds', 'ratio', 'CPU ms per run'], rows);
