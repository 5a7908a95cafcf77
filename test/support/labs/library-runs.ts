/**
 * Tests a third-party library with a lab's scenes and fault search. Compares the outcome with the library's published
 * results.
 */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { extraScenesOf } from '../../../scripts/libraries/long-lease-scene.ts';
import type { Library } from '../../../src/common/course/library-list.ts';
import { countOutcomes } from '../../../src/common/protocol/injection-results.ts';
import type { SearchResult } from '../../../src/common/protocol/search-result.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { SavedRun } from '../../../src/course/session/run-presenter.ts';
import { buildLibraryClient } from '../../../src/engine/toolchains/build.ts';
import { publishedResults } from '../../fixtures/library-results.ts';
import { periodicProgress } from '../search/search-runs.ts';
import { retryInfrastructureFailures } from './infrastructure-retry.ts';
import { withLab } from './with-labs.ts';

export interface LibraryRuns {
  /** The runs, keyed by scene ID. */
  readonly scenes: ReadonlyMap<string, readonly SavedRun[]>;
  readonly search: SearchResult;
}

/**
 * Runs each scene the given number of times, and then runs the fault search. Unless it finds a failure, the search
 * tests every injection point, even if it has to exceed the time limit in `seconds`.
 */
export function runLibrary(
  lab: Lab,
  library: Library,
  { times, seconds }: { readonly times: number; readonly seconds: number },
): Promise<LibraryRuns> {
  const extended = { ...lab, scenes: [...lab.scenes, ...extraScenesOf(lab.id)] };
  const log = (line: string): void => console.log(`      ${library.id} · ${line}`);
  return withLab(extended, async ({ session, signal }) => {
    const code = { client: library.id, program: await buildLibraryClient(library, ({ en }) => log(en), signal) };
    const scenes = new Map<string, SavedRun[]>();
    for (const { id: scene } of extended.scenes) {
      const run = () => retryInfrastructureFailures(() => session.runInBackground({ scene, ...code }, signal), log);
      const runs = await Promise.all(Array.from({ length: times }, run));
      log(`${scene}: ${runs.map(({ verdict }) => verdict.outcome).join(', ')}`);
      scenes.set(scene, runs);
    }
    const search = await session.search(
      code,
      { seconds, seed: 1, extent: 'whole' },
      signal,
      periodicProgress(library.id),
    );
    log(`search: ${searchSummary(search).en}`);
    return { scenes, search };
  });
}

/** Describes each result that differs from test/fixtures/library-results.ts. */
export function unexpectedResults({ id }: Library, { scenes, search }: LibraryRuns): string[] {
  const published = publishedResults[id];
  assert.ok(published, `Add ${id} to test/fixtures/library-results.ts.`);
  const unexpected = [...scenes].flatMap(([scene, runs]) => {
    const violation = published.violations[scene];
    return runs
      .filter(({ verdict: { outcome, name } }) =>
        violation ? outcome !== 'violated' || name !== violation : outcome !== 'holds',
      )
      .map(
        ({ verdict, file }) => `${scene}: expected ${violation ?? 'a pass'}. ${verdict.sentence.en} History: ${file}`,
      );
  });
  const { places = [] } = search;
  const failed = places.flatMap(({ process, during, side, command, trials }) =>
    trials.filter(({ outcome }) => outcome === 'broke').map(({ name }) => ({ process, during, side, command, name })),
  );
  const { trials, unreached, unknown } = countOutcomes(places);
  if (trials === unreached || unknown > 0)
    unexpected.push(`search: ${unknown} of ${trials - unreached} injected faults were inconclusive.`);
  // The search ends soon after its first failure, so it does not have to find every published one.
  const allPublished = failed.every((one) =>
    published.failedFaultCases.some((known) => isDeepStrictEqual(one, { ...one, ...known })),
  );
  const violation = search.found ? (search.verdict.name ?? search.verdict.outcome) : undefined;
  if (!allPublished || ![published.searchViolation].flat().includes(violation)) {
    const history = search.found ? ` History: ${search.file}` : '';
    unexpected.push(`search: ${searchSummary(search).en} Failed fault cases: ${JSON.stringify(failed)}.${history}`);
  }
  return unexpected;
}
