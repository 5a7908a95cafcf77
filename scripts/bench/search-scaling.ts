/**
 * Measures how the fault search scales with the number of commands, by adding commands to `release` in the Redis lock
 * solution.
 */
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import { countOutcomes } from '../../src/common/protocol/injection-results.ts';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { withLab } from '../../test/support/labs/with-labs.ts';

const release = /async release\(key.*\{\n/;

const solution = await readFile(join(labsFolder, redisLock.exercise.solution), 'utf8');
if (!release.test(solution)) throw new Error('The solution has no release(key) to add commands to.');
await using folder = await mkdtempDisposable(join(tmpdir(), 'dlab-growth-'));
await withLab(redisLock, async ({ session, signal }) => {
  for (const more of [0, 4, 12]) {
    const file = join(folder.path, `${more}.ts`);
    await writeFile(file, solution.replace(release, `$&${'await redis.exists(key).catch(() => {});\n'.repeat(more)}`));
    const limits = { seconds: 600, seed: 1, extent: 'brief' } as const;
    const result = await session.search({ client: mine, mine: file }, limits, signal, () => {});
    if (result.found) throw new Error(`The solution failed with ${more} extra commands: ${result.verdict.sentence.en}`);
    const { places = [], orders, tries, ms } = result;
    const tried = `${places.length} injection points, ${countOutcomes(places).trials} fault cases, ${orders?.all} interleavings`;
    const runs = `${tries} runs in ${Math.round(ms / 1000)} s, ${((1000 * tries) / ms).toFixed(1)} per second`;
    console.log(`${String(more).padStart(2)} extra commands: ${tried}; ${runs}`);
  }
});
