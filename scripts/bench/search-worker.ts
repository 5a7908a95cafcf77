/**
 * Times one systematic search with the engine of a given checkout, and prints a {@link Timing} as JSON.
 * Usage: node search-worker.ts <checkout> <lab> <file> <history folder>
 */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { SearchResult } from '../../src/common/protocol/search-result.ts';
import type { Lab } from '../../src/course/lab.ts';
import type { testLabSession } from '../../test/support/lab-session.ts';
import { root } from '../setup/project-paths.ts';

export interface Timing {
  readonly found: boolean;
  /** Whether every fault case and interleaving was attempted. */
  readonly finished: boolean;
  readonly runs: number;
  /** Wall time, excluding the startup of the first set of servers. */
  readonly seconds: number;
}

function isFinished({ places, orders }: SearchResult): boolean {
  if (!places || orders?.untried) return false;
  return places.every(({ trials }) => trials.every(({ outcome }) => outcome !== 'untried'));
}

const [checkout = root, id = '', file, historyFolder] = process.argv.slice(2);
const load = async <T>(path: string, name: string): Promise<T> =>
  (await import(pathToFileURL(join(checkout, path)).href))[name];

const labs = await load<Lab[]>('src/labs/index.ts', 'labs');
// The baseline's session has another name, but the same `open`, `search` and `close` methods.
const createSession = await (checkout === root
  ? load<typeof testLabSession>('test/support/lab-session.ts', 'testLabSession')
  : load<typeof testLabSession>('test/support/laboratory.ts', 'testLaboratory'));

const interrupted = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interrupted.abort());
const session = await createSession(
  labs.filter((lab) => lab.id === id),
  { runtime: 'processes', historyFolder },
);
try {
  await session.open(id, interrupted.signal, () => {});
  // In both versions, a brief search with an ample budget runs every scenario, fault case and interleaving.
  const limits = { seconds: 3600, seed: 1, extent: 'brief' } as const;
  const began = performance.now();
  const result = await session.search({ client: 'mine', mine: file }, limits, interrupted.signal, () => {});
  const seconds = (performance.now() - began) / 1000;
  const timing: Timing = { found: result.found, finished: isFinished(result), runs: result.tries, seconds };
  console.log(JSON.stringify(timing));
} finally {
  await session.close();
}
