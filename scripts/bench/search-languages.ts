/**
 * Measures a complete search of the Redis lock solution in each language. Each search has its own session, so that none
 * inherits the servers of another. Building the program is not measured.
 */
import { join } from 'node:path';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { exerciseLanguageIds, exerciseLanguages } from '../../src/common/protocol/exercise-languages.ts';
import { isComplete, searchSeconds } from '../../src/common/protocol/search-result.ts';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { withLab } from '../../test/support/labs/with-labs.ts';
import { runSearch } from '../../test/support/search/search-runs.ts';
import { digits, printTable } from './statistics.ts';

const limits = { seconds: searchSeconds.max, seed: 1, extent: 'brief' } as const;

const rows: string[][] = [];
let baseline: number | undefined;
for (const id of exerciseLanguageIds) {
  const { name, extension } = exerciseLanguages[id];
  const file = join(labsFolder, redisLock.id, `solution${extension}`);
  const { result, lines } = await withLab(redisLock, (open) =>
    runSearch(open, redisLock, { id, kind: 'right', file }, limits),
  );
  if (result.found || !isComplete(result)) {
    console.error(`The ${name} solution did not pass, so its time is not comparable. ${lines.join('\n')}`);
    process.exitCode = 1;
  }
  baseline ??= result.ms;
  rows.push([name, String(result.tries), digits(result.ms / 1000, 1), digits(result.ms / baseline, 2)]);
}
printTable(['complete search', 'runs', 'seconds', 'ratio'], rows);
