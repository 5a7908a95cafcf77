/** Searches one scenario with the engine's search loop, and minimizes the failure that it finds. */

import { type AppCase, type AppFaultKind, failsCommand } from '../../common/protocol/app/cases.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Replays } from '../../common/verdicts/diagnosis.ts';
import { randomFrom, shuffled } from '../../engine/search/random.ts';
import { type Parts, searchLoop } from '../../engine/search/search-loop.ts';
import { describeFault } from '../run/faults/service-faults.ts';
import { type CaseRun, isEvident, isReached } from '../run/run-case.ts';
import { hasTimedOut } from '../run/unsettled.ts';
import { proposalsOf } from '../setup/service-file/invariant-lists.ts';
import { CaseMap } from './case-map.ts';
import { maxRejections } from './further-cases.ts';
import { Gaps } from './gaps.ts';
import type { ScenarioRunner } from './scenario-runner.ts';
import { SearchProgress } from './search-progress.ts';

export interface SearchLimits {
  readonly seconds: number;
  /** With 'whole', the systematic rounds finish even if that exceeds `seconds`. */
  readonly extent?: 'whole' | undefined;
  /** Determines the order of the pairs of pauses. */
  readonly seed: number;
  /** Overrides the service file's `faults`. */
  readonly kinds?: AppFaultKind[];
  /** Overrides the service file's `secondFaults`. */
  readonly secondFaults?: boolean;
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
  /** Set if the search has been canceled, or will continue. */
  readonly isPartial?: true;
  /** The first run that has failed, if the search is about to replay it. */
  readonly awaitsReplays?: CaseRun;
}

/** The number of pairs that run before the time limit applies. Runs are slow if they wait for background work, or send many commands. */
const systematicPairs = { fast: 150, slow: 20 } as const;
const slowReaction = 100;
const slowCommands = 100;
const maxRelatedRuns = 20;
const casesLeft = text(
  'The time limit left some combinations of faults untested. Increase it to run the rest.',
  '受时间上限所限，还有一些故障组合没有测试。请增加时间上限，以运行其余部分。',
);

const needsSpare = ({ faults }: AppCase): boolean => faults.some((one) => one.fault === 'crash' && !failsCommand(one));

/**
 * If the search is canceled, resolves with its partial results.
 * @param onPartial is awaited after the first failed run, or else before the first crash. The time limit excludes the wait.
 */
export async function searchScenario(
  runner: ScenarioRunner,
  { seconds, extent, seed, kinds, secondFaults }: SearchLimits,
  onPartial?: (partial: ScenarioSearch) => Promise<void>,
): Promise<ScenarioSearch> {
  const { deployment, behavior, baseline, scenario } = runner;
  const { app, signal, progress } = deployment.sandbox;
  const map = new CaseMap(runner, kinds, secondFaults);
  const failures = new Map<Verdict, CaseRun>();
  const runOf = (planned: AppCase): CaseRun =>
    [...failures.values()].findLast((run) => run.planned === planned) as CaseRun;
  const gaps = new Gaps(app, scenario, baseline, kinds);
  let began = performance.now();
  const elapsed = (): number => performance.now() - began;
  let [hasCrashed, hasFailed] = [false, baseline.violated !== undefined];
  let [tries, pairsRun] = [0, 0];
  const meter = new SearchProgress(deployment.startupTime);
  const isSlow =
    behavior.reaction > slowReaction ||
    baseline.runs.some(({ stage }) => stage.trace.steps.filter(({ after }) => after).length > slowCommands);
  // A recording has dozens of scenarios. Only a time limit that the user has set asks for all of their pairs.
  const isOneOfMany = deployment.scenario(scenario).proposesSerial && extent === 'whole';
  const count = systematicPairs[isSlow || isOneOfMany ? 'slow' : 'fast'];
  let pairs: AppCase[] = [];
  const firstPairs = (): AppCase[] => {
    // If all pairs will run, a fixed order makes every search save the same test.
    pairs = map.pairs.length > count ? shuffled(randomFrom(seed), map.pairs) : [...map.pairs];
    return pairs.splice(0, count);
  };
  // Later evidence can show that a skipped pause must run after all.
  const missed = (): AppCase[] => [...map.withOutcome('unreached'), ...map.withOutcome('untried')];
  const further = (): AppCase[] => map.further.untried;
  const status = (): Text => {
    const more = map.pairs.slice(pairsRun);
    const required = [...map.withOutcome('untried'), ...further(), ...more.splice(0, Math.max(0, count - pairsRun))];
    const [needed, allowed] = [meter.estimate(required), seconds * 1000 - elapsed()];
    const extras = more.slice(
      0,
      isOneOfMany ? 0 : Math.max(0, (allowed - needed) / (meter.estimate(more.slice(0, 1)) || 1)),
    );
    const ms = needed + meter.estimate(extras);
    const runs = required.length + extras.length + (tries === 0 ? 1 : 0);
    const { en, 'zh-cn': zh } = meter.update(runs, extent ? ms : Math.min(ms, allowed));
    return text(`${en}.`, `${zh}。`);
  };
  let announce = (): void => {};
  const partial = (): ScenarioSearch => {
    const seen = [...failures.values(), ...(baseline.violated ? [baseline.violated] : [])];
    const run = seen.find(isEvident);
    return {
      map,
      tries,
      ms: Math.round(elapsed()),
      pairsRun,
      failure: run && { original: run, run, replays: { of: 0, failed: 0 } },
      unconfirmed: seen.map(({ verdict }) => verdict.sentence),
      gaps: gaps.sentences,
      isPartial: true,
    };
  };
  const publish = async (awaitsReplays?: CaseRun): Promise<void> => {
    if (!onPartial || hasFailed) return;
    hasFailed = awaitsReplays !== undefined;
    const soFar = { ...partial(), ...(awaitsReplays && { awaitsReplays }) };
    await onPartial(soFar).finally(() => (began = performance.now() - soFar.ms));
  };
  const serial = baseline.violated ?? baseline.runs.find(({ violation }) => violation) ?? (baseline.runs[0] as CaseRun);
  // The serial runs have not checked the proposals.
  const hasPassed = !serial.violation && proposalsOf(deployment.scenario(scenario)).length === 0;
  try {
    const outcome = await searchLoop<AppCase>({
      faultFree: serial.planned,
      rounds: [
        () => map.pauses('after'),
        // These differ only if the service acts between two commands, for example by calling another service.
        () => map.pauses('before'),
        further,
        () => map.singles('slow-commit', 'late-message'),
        () => map.singles('skip-time'),
        () => map.singles('drop-reply'),
        () => map.singles('unavailable', 'drop-request', 'bad-gateway', 'duplicate'),
        () => map.singles('redeliver'),
        () => map.singles('server-error'),
        // Each crash costs a start of the service.
        () => map.singles('crash'),
        () => map.singles('restart-peer'),
        // Every process must reconnect.
        () => map.singles('restart-broker'),
        // Each of these waits for a timeout.
        () => map.singles('late-request'),
        () => map.singles('slow-callee', 'long-pause'),
        () => map.seconds(false),
        () => map.seconds(true),
        missed,
        missed,
        // A case that is reached only now still leads to second faults.
        ...Array<typeof further>(maxRejections).fill(() => [...map.withOutcome('untried'), ...further()]),
        firstPairs,
      ],
      isSkipped: (planned) => map.isSkipped(planned),
      isMinimal: (planned) => !map.isPair(planned),
      requestsOf: (planned) => requestsOf(runner, runOf(planned), runOf),
      status,
      extras: () => (isOneOfMany ? [] : pairs),
      // The remaining pauses show how wide a race window is. They run only while they are cheap.
      isRelated: ({ faults }) =>
        map.isSmall &&
        faults.length === 1 &&
        faults[0]?.fault === 'pause' &&
        behavior.reaction === 0 &&
        ![...failures.values()].some(({ stage }) => hasTimedOut(stage)) &&
        tries < maxRelatedRuns,
      // Damaged data says more than an error or a hang.
      complexity: (planned) =>
        planned.faults.length +
        Number([...failures.values()].some((run) => run.planned === planned && run.violation?.kind === 'failOn')) / 2,
      describe: (planned) => map.faultsOf(planned).map(describeFault),
      budget: seconds * 1000,
      now: elapsed,
      extent,
      signal,
      // All runs share one set of servers.
      room: { width: 1, widened: () => new Promise(() => {}) },
      progress({ en, 'zh-cn': zh }) {
        announce = () => progress(text(`${scenario}: ${en}`, `${scenario}：${zh}`), meter.fraction);
        announce();
      },
      async tryOut(planned) {
        const isCrash = planned.faults[0]?.fault === 'crash';
        if (isCrash && !hasCrashed) await publish().then(() => announce());
        hasCrashed ||= isCrash;
        const started = performance.now();
        // Most findings need only a pause, and starting spares would slow those runs down.
        const isDamaging = !map.isPair(planned) && map.faultsOf(planned).some(({ fault }) => fault.fault !== 'pause');
        runner.crashesLeft = isDamaging ? map.withOutcome('untried').filter(needsSpare).length : 0;
        // A spare's background work would add a third instance to the failure.
        if (runner.crashesLeft === 0 && failures.size > 0 && behavior.reaction > 0) await deployment.discardSpares();
        const isKnown = hasPassed && tries === 0;
        const run = isKnown ? serial : await runner.run(planned, publish);
        meter.record(planned, isKnown ? run.verdict.time / 1e6 : performance.now() - started);
        tries++;
        if (planned.faults.length > 1 && map.isPair(planned)) pairsRun++;
        map.record(run);
        gaps.record(run);
        if (run.violation) failures.set(run.verdict, run);
        if (run.violation) await publish(run);
        return run.verdict;
      },
    });
    const isCut =
      (pairsRun < Math.min(count, map.pairs.length) || further().length > 0) && map.withOutcome('untried').length === 0;
    const left = [...gaps.sentences, ...(isCut ? [casesLeft] : [])];
    const result = { map, tries: outcome.tries, ms: Math.round(outcome.ms), pairsRun, gaps: left };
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
    return { ...result, failure: { original, run: shrunk, replays: outcome.replays } };
  } catch (error) {
    if (!signal.aborted) throw error;
    return partial();
  } finally {
    runner.crashesLeft = 0;
  }
}

/** Lets a failure shrink to fewer requests, provided that those pass without its faults. */
function requestsOf(
  runner: ScenarioRunner,
  { planned, violation }: CaseRun,
  runOf: (planned: AppCase) => CaseRun,
): Parts<AppCase> | undefined {
  const { order, faults } = planned;
  // An invariant can assume that every request is sent.
  if (faults.length === 0 && violation?.kind !== 'failOn') return undefined;
  return {
    count: order.length,
    keeping(indexes) {
      const kept = order.filter((_, i) => indexes.includes(i));
      return faults.every(({ request }) => !request || kept.includes(request))
        ? { ...planned, order: kept }
        : undefined;
    },
    isSame: async (fewer) =>
      runOf(fewer).violation?.invariant === violation?.invariant &&
      isReached(runOf(fewer)) &&
      !(faults.length > 0 && (await runner.run({ ...fewer, faults: [] })).violation),
  };
}
