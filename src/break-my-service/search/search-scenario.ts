/** Searches one scenario with the engine's search loop, and minimizes the failure that it finds. */

import type { AppCase, AppFaultKind } from '../../common/protocol/app/cases.ts';
import type { Replays } from '../../common/protocol/diagnosis.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { randomFrom, shuffled } from '../../engine/search/random.ts';
import { searchLoop } from '../../engine/search/search-loop.ts';
import { shrink } from '../../engine/search/shrink.ts';
import { describeFault } from '../report/descriptions.ts';
import { type CaseRun, isEvident, isReached } from '../run/run-case.ts';
import { CaseMap } from './case-map.ts';
import { Gaps } from './gaps.ts';
import type { ScenarioRunner } from './scenario-runner.ts';

export interface SearchLimits {
  readonly seconds: number;
  /** With 'whole', the systematic rounds finish even if that exceeds `seconds`. */
  readonly extent?: 'whole' | undefined;
  /** Determines the order of the pairs of pauses. */
  readonly seed: number;
  /** Overrides the service file's `faults`. */
  readonly kinds?: AppFaultKind[];
}

export interface Failure {
  /** The run in which the search first saw the failure. */
  readonly original: CaseRun;
  readonly run: CaseRun;
  readonly replays: Replays;
}

export interface ScenarioSearch {
  readonly map: CaseMap;
  readonly tries: number;
  readonly ms: number;
  readonly pairsRun: number;
  readonly failure?: Failure | undefined;
  /** The violations that a slow machine can cause and that replays did not confirm. */
  readonly unconfirmed?: readonly Text[];
  /** What the search could not test, apart from the cases in `map`. It makes the search incomplete. */
  readonly gaps: readonly Text[];
}

/** The number of pairs that run before the time limit applies. Runs are slow if they wait for background work. */
const systematicPairs = { fast: 150, slow: 20 } as const;
const slowReaction = 100;
const maxRelatedRuns = 20;

/** If the search is canceled, resolves with its partial results. */
export async function searchScenario(
  runner: ScenarioRunner,
  { seconds, extent, seed, kinds }: SearchLimits,
): Promise<ScenarioSearch> {
  const { deployment, behavior, baseline, scenario } = runner;
  const { app, signal, progress } = deployment.sandbox;
  const map = new CaseMap(app.config, baseline, behavior.reaction > 0, kinds);
  const failures = new Map<Verdict, CaseRun>();
  const gaps = new Gaps(app, scenario, baseline);
  const began = performance.now();
  let [tries, pairsRun] = [0, 0];
  let pairs: AppCase[] = [];
  const firstPairs = (): AppCase[] => {
    const count = systematicPairs[behavior.reaction > slowReaction ? 'slow' : 'fast'];
    // If all pairs will run, a fixed order makes every search save the same test.
    pairs = map.pairs.length > count ? shuffled(randomFrom(seed), map.pairs) : [...map.pairs];
    return pairs.splice(0, count);
  };
  const unreached = (): AppCase[] => map.withOutcome('unreached');
  const crashes = new Set(map.singles('crash'));
  try {
    const outcome = await searchLoop<AppCase>({
      faultFree: (
        baseline.violated ??
        baseline.runs.find(({ violation }) => violation) ??
        (baseline.runs[0] as CaseRun)
      ).planned,
      // Dropped replies alternate with crashes, so that they run while the next spare starts.
      rounds: [
        () => map.pauses('after'),
        // These differ only if the service acts between two commands, for example by calling another service.
        () => map.pauses('before'),
        () => map.singles('crash', 'drop-reply'),
        () => map.singles('skip-time'),
        () => map.singles('server-error'),
        unreached,
        unreached,
        firstPairs,
      ],
      extras: () => pairs,
      // The remaining pauses show how wide a race window is. They run only while they are cheap.
      isRelated: ({ faults }) =>
        faults.length === 1 && faults[0]?.fault === 'pause' && behavior.reaction === 0 && tries < maxRelatedRuns,
      complexity: ({ faults }) => faults.length,
      describe: (planned) => map.faultsOf(planned).map(describeFault),
      budget: seconds * 1000,
      extent,
      signal,
      // All runs share one set of servers.
      room: { width: 1, widened: () => new Promise(() => {}) },
      progress: (message) =>
        progress(text(`${scenario}: ${message.en}`, `${scenario}：${message['zh-cn']}`), map.progress),
      async tryOut(planned) {
        runner.wantsSpares = crashes.size > 0 && map.faultsOf(planned).length === 1;
        crashes.delete(planned);
        // A spare's background work would add a third instance to the failure.
        if (!runner.wantsSpares && failures.size > 0 && behavior.reaction > 0) await deployment.discardSpares();
        const run = await runner.run(planned);
        tries++;
        if (planned.faults.length > 1) pairsRun++;
        map.record(run);
        gaps.record(run);
        if (run.violation) failures.set(run.verdict, run);
        return run.verdict;
      },
    });
    const result = { map, tries: outcome.tries, ms: Math.round(outcome.ms), pairsRun, gaps: gaps.sentences };
    const { violated } = baseline;
    if (!outcome.found) {
      // A serial run's violation counts even if the search's own run without faults did not repeat it.
      if (violated && isEvident(violated))
        return { ...result, failure: { original: violated, run: violated, replays: { of: 1, failed: 0 } } };
      const doubts = [...outcome.unconfirmed, ...(violated ? [violated] : [])];
      return { ...result, unconfirmed: doubts.map(({ verdict }) => verdict.sentence) };
    }
    const runs = [...failures.values()];
    const shrunk =
      runs.findLast(({ planned }) => planned === outcome.shrunk) ?? (failures.get(outcome.verdict) as CaseRun);
    if (outcome.replays.failed === 0 && !isEvident(shrunk))
      return { ...result, unconfirmed: [shrunk.verdict.sentence] };
    const original = runs.find(({ planned }) => planned === outcome.schedule) ?? shrunk;
    return { ...result, failure: { original, run: await withFewerRequests(runner, shrunk), replays: outcome.replays } };
  } catch (error) {
    if (!signal.aborted) throw error;
    const seen = [...failures.values(), ...(baseline.violated ? [baseline.violated] : [])];
    const run = seen.find(isEvident);
    return {
      map,
      tries,
      ms: Math.round(performance.now() - began),
      pairsRun,
      failure: run && { original: run, run, replays: { of: 0, failed: 0 } },
      unconfirmed: seen.map(({ verdict }) => verdict.sentence),
      gaps: gaps.sentences,
    };
  } finally {
    runner.wantsSpares = false;
  }
}

/** Removes the requests that the failure does not need. */
async function withFewerRequests(runner: ScenarioRunner, failed: CaseRun): Promise<CaseRun> {
  const { planned, violation } = failed;
  // An invariant can assume that every request is sent.
  if (planned.faults.length === 0 && violation?.kind !== 'failOn') return failed;
  let smallest = failed;
  runner.wantsSpares = false;
  await shrink(planned.order, async (kept) => {
    const order = [...kept];
    if (planned.faults.some(({ request }) => request && !order.includes(request))) return false;
    if (planned.faults.length > 0 && (await runner.run({ ...planned, order, faults: [] })).violation) return false;
    const run = await runner.run({ ...planned, order });
    const isSame = run.violation?.invariant === violation?.invariant && isReached(run);
    if (isSame) smallest = run;
    return isSame;
  });
  return smallest;
}
