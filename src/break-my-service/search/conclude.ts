/** Ends a search with the experiments that explain its result, and records the runs for the report. */

import { isFullyTested } from '../../common/protocol/injection-results.ts';
import { text } from '../../common/text/text.ts';
import type { Replays } from '../../common/verdicts/diagnosis.ts';
import { describeFault } from '../run/faults/service-faults.ts';
import { Recorder } from '../run/recorder.ts';
import type { CaseRun } from '../run/run-case.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import type { ConcludedSearch, RunEvidence } from './findings.ts';
import { serialGaps } from './gaps.ts';
import { locateRace } from './locate-race.ts';
import { notesOnPass, notesOnSandbox } from './notes.ts';
import type { ScenarioRunner } from './scenario-runner.ts';
import type { ScenarioSearch } from './search-scenario.ts';

const somePairs = text(
  'Some scenarios ran only a sample of their interleavings with two pauses. To run more, give each scenario a time limit with --seconds.',
  '部分场景只运行了含两次暂停的交错顺序中的一部分。如需运行更多，请用 --seconds 为每个场景指定时间上限。',
);

/** If the run failed after a pause, more runs locate the race and try locking reads. */
export async function evidenceOf(
  runner: ScenarioRunner,
  failed: CaseRun,
  replays: Replays = { of: 0, failed: 0 },
): Promise<RunEvidence> {
  const { runs } = runner.baseline;
  const serial = runs.find(({ planned }) => planned.order[0] === failed.planned.order[0]) ?? runs[0];
  const record = new Recorder();
  const [run, model] = [record.run(failed), serial && record.run(serial)];
  const window = await locateRace(runner, failed);
  const race = window && {
    read: record.step(window.read),
    failed: window.failed.map(record.step),
    passed: window.passed?.map(record.step),
    trials: window.trials?.map((trial) => ({
      ...trial,
      locks: trial.locks.map(({ read, clause }) => ({ read: record.step(read), clause })),
    })),
  };
  return { run, model, race, replays, needsTwoInstances: await needsTwoInstances(runner, failed) };
}

async function needsTwoInstances(runner: ScenarioRunner, { planned, violation }: CaseRun): Promise<boolean> {
  const { faults, order, oneInstance } = planned;
  const isRace = order.length > 1 && faults.length > 0 && faults.every(({ fault }) => fault === 'pause');
  if (violation?.kind !== 'serial' || !isRace || oneInstance || runner.deployment.sandbox.signal.aborted) return false;
  const run = await runner.experiment({ ...planned, oneInstance: true }, {});
  return !run.violation && run.stage.injected.length > 0;
}

/** @throws AppFileError if the search found no failure because it tested nothing. */
export async function conclude(
  runner: ScenarioRunner,
  { map, tries, ms, pairsRun, failure, unconfirmed = [], gaps: searched, isPartial }: ScenarioSearch,
  seed: number,
): Promise<ConcludedSearch> {
  const { warnings, notes, baseline, deployment, effects } = runner;
  const { app, signal } = deployment.sandbox;
  const serial = serialGaps(app, baseline);
  const gaps = [...searched, ...serial];
  if (!failure && !isPartial && !signal.aborted && searched.length + unconfirmed.length === 0) {
    const untested = effects.requireTested(baseline.runs);
    gaps.push(...effects.mistyped(baseline.runs));
    if (map.withOutcome('holds').length + map.withOutcome('untried').length === 0) throw noFaultApplies(runner);
    if (gaps.length === 0 && isFullyTested(map.places)) notes.push(...untested, ...(await notesOnPass(runner)));
  }
  // The work that a scenario leaves out can be what violates an invariant.
  if (failure) notes.push(...serial);
  notes.push(...notesOnSandbox(deployment.sandbox));
  const all = map.pairs.length;
  if (!failure && pairsRun < all && !isPartial && gaps.length === 0) {
    notes.push(
      deployment.scenario(runner.scenario).proposesSerial
        ? somePairs
        : text(
            `The search ran ${pairsRun} of ${all} interleavings with two pauses. Increase the time limit to run the rest.`,
            `含两次暂停的交错顺序共 ${all} 种，已运行 ${pairsRun} 种。如需运行其余部分，请增加时间上限。`,
          ),
    );
  }
  return {
    ...{ seed, tries, ms, warnings, notes, gaps, unconfirmed },
    evidence: await evidenceOf(runner, failure?.run ?? (baseline.runs[0] as CaseRun), failure?.replays),
    original: failure?.original.stage.injected.map(describeFault),
    places: map.places,
    cases: map.cases,
    isInterrupted: signal.aborted,
  };
}

function noFaultApplies({ scenario, deployment: { sandbox } }: ScenarioRunner): AppFileError {
  return new AppFileError(
    sandbox.app,
    ['scenarios', scenario, 'together'],
    text('the scenario tested nothing, because no fault could be injected', '该场景没有起到测试作用：无法注入任何故障'),
    text(
      'Check "faults" and "ignore". A pause needs a second request or background work, a crash needs a write, a time skip needs a lease or "skipTime", and a server error needs a Postgres, MySQL, MariaDB or Redis command. The faults at calls need a call to an entry of "services".',
      '请检查 "faults" 和 "ignore"。暂停需要第二个请求或后台任务，宕机需要写入操作，时间跳跃需要租约或 "skipTime"，服务器报错需要发往 Postgres、MySQL、MariaDB 或 Redis 的命令。调用处的故障需要对 "services" 中某一项的调用。',
    ),
  );
}
