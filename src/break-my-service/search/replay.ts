/** Replays a saved case. */

import { type AppCase, isInterleaving, isPause, type TestedCase } from '../../common/protocol/app/cases.ts';
import { isFullyTested } from '../../common/protocol/injection-results.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Replays } from '../../common/verdicts/diagnosis.ts';
import { isConfirmed } from '../../common/verdicts/failure-kinds.ts';
import { notReproduced, unconfirmedFailure } from '../../common/verdicts/scene-evidence.ts';
import { type CaseRun, isEvident, isReached } from '../run/run-case.ts';
import { evidenceOf } from './conclude.ts';
import type { ConcludedReplay } from './findings.ts';
import { hasInvariant, missingInvariant } from './gaps.ts';
import type { ScenarioRunner } from './scenario-runner.ts';
import { searchScenario } from './search-scenario.ts';

interface Replay extends Omit<ConcludedReplay, 'evidence'> {
  readonly run: CaseRun;
  readonly replays?: Replays;
}

/** The number of times that a case runs if its outcome can depend on timing. */
const timedRepeats = 3;

export const replayCase = async (runner: ScenarioRunner, planned: AppCase): Promise<ConcludedReplay> =>
  concluded(runner, await repeat(runner, planned));

async function concluded(runner: ScenarioRunner, { run, replays, ...rest }: Replay): Promise<ConcludedReplay> {
  return { evidence: await evidenceOf(runner, run, replays), ...rest };
}

/**
 * The replay is inconclusive if the scenario has no invariant, or if the service no longer reaches the injection point or
 * may only have been slow.
 */
async function repeat(runner: ScenarioRunner, planned: AppCase): Promise<Replay> {
  const isFailure = ({ violation, verdict }: CaseRun): boolean => violation !== undefined && !verdict.busy;
  const runs = [await runner.run(planned)];
  while (
    (runner.behavior.reaction > 0 || runner.behavior.hasMessages || runs[0]?.violation) &&
    runs.length < timedRepeats &&
    !runs.some(isFailure)
  )
    runs.push(await runner.run(planned));
  const failed = runs.filter(({ violation }) => violation);
  const { violated } = runner.baseline;
  const serial = violated && isEvident(violated) ? violated : undefined;
  const run = runs.find(isFailure) ?? serial ?? failed[0] ?? runs.find(isReached) ?? (runs[0] as CaseRun);
  if (
    run.verdict.busy &&
    !isConfirmed(
      failed.map((one) => one.verdict),
      runs.length,
    )
  )
    return inconclusive(run, notReproduced, unconfirmedFailure(run.verdict));
  const unchecked = missingInvariant(runner.deployment.scenario(planned.scenario));
  if (unchecked && !run.violation) return inconclusive(run, noInvariant, unchecked);
  if (run.violation || isReached(run)) return { run, replays: { of: runs.length, failed: failed.length } };
  const sentence = text(
    'The fault was not injected, because the service did not send the expected command.',
    '服务没有发送预期的命令，因此没有注入故障。',
  );
  return inconclusive(run, notInjected, sentence);
}

const notInjected = 'fault-not-injected';
const noInvariant = 'no-invariant';

function inconclusive(run: CaseRun, name: string, sentence: Text): Replay {
  return { run, doubt: { name, sentence } };
}

/** A test whose invariant is gone cannot pass. It can still fail, as it does if the invariant was only renamed. */
export async function replayTest(runner: ScenarioRunner, test: TestedCase): Promise<ConcludedReplay> {
  const { scenario, order, faults, oneInstance, invariant } = test;
  const replay = await replayFaults(runner, { scenario, order, faults, oneInstance });
  const { run, doubt } = replay;
  const hasFailed = !doubt && run.violation && !run.violation.proposed;
  if (hasInvariant(runner.deployment, test) || doubt?.name === noInvariant || hasFailed)
    return concluded(runner, replay);
  const sentence = text(
    `This test checks the invariant "${invariant}", which the scenario no longer has. Restore the invariant, or delete the test. If you renamed the invariant, change "invariant" in the test file too.`,
    `这个测试检查的不变量“${invariant}”已不在场景中。请恢复该不变量，或删除这个测试。如果只是改了名，请同时修改测试文件中的 "invariant"。`,
  );
  return concluded(runner, inconclusive(run, noInvariant, sentence));
}

/**
 * A fix often changes the statement at which a test injects its fault. The test then injects the same kinds of fault at
 * every command, so that it never passes merely because the code was rewritten. A test without faults may have recorded
 * background work that overlapped by chance, so it pauses at every command, as does one whose lease no longer exists.
 */
async function replayFaults(runner: ScenarioRunner, planned: AppCase): Promise<Replay> {
  const replay = await repeat(runner, planned);
  const wasChance = planned.faults.length === 0 && runner.behavior.reaction > 0 && !replay.run.violation;
  if (replay.doubt?.name !== notInjected && !wasChance) return replay;
  const saved = planned.faults.map(({ fault }) => fault);
  const kinds = wasChance || saved.some(isPause) ? [...saved, 'pause' as const] : saved;
  const secondFaults = saved.length > 1 && !isInterleaving(saved[0] ?? 'pause');
  const {
    failure,
    map,
    unconfirmed: [doubt] = [],
  } = await searchScenario(runner, { seconds: 1, extent: 'whole', seed: 1, kinds, secondFaults });
  runner.deployment.sandbox.signal.throwIfAborted();
  if (failure) return { run: failure.run, replays: failure.replays };
  if (doubt) return inconclusive(replay.run, notReproduced, unconfirmedFailure({ sentence: doubt }));
  if (wasChance || !isFullyTested(map.places) || map.withOutcome('holds').length === 0) return replay;
  const count = map.places.length;
  const cause = text(
    `The service no longer sends the saved command, so the test injected the same kind of fault at every point where it applies (${count}).`,
    `服务不再发送测试中保存的那条命令，因此测试在所有适用的注入点（${count} 个）注入了同类故障。`,
  );
  return { run: replay.run, cause };
}
