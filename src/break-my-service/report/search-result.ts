/** Turns a scenario's search into its result, and saves the history and the regression test. */

import { type AppSearchResult, isObservedFailure } from '../../common/protocol/app/results.ts';
import { isFullyTested, withoutFailures } from '../../common/protocol/injection-results.ts';
import { errorMessage } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { describeFault } from '../run/faults/service-faults.ts';
import type { CaseRun } from '../run/run-case.ts';
import { hasInvariant, serialGaps } from '../search/gaps.ts';
import { notesOnPass, notesOnSandbox } from '../search/notes.ts';
import type { ScenarioRunner } from '../search/scenario-runner.ts';
import type { ScenarioSearch } from '../search/search-scenario.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import { portablePath, saveTest } from '../setup/service-file/saved-tests.ts';
import { storedName } from '../setup/service-file/scenario-names.ts';
import { explain, saveHistory } from './explain.ts';

/** @throws AppFileError if the search found no failure because it tested nothing. */
export async function searchResultOf(
  runner: ScenarioRunner,
  { map, tries, ms, pairsRun, failure, unconfirmed = [], gaps: searched, isPartial }: ScenarioSearch,
  seed: number,
): Promise<AppSearchResult> {
  const { scenario, warnings, notes, baseline, deployment, effects } = runner;
  const { app, signal, credentials } = deployment.sandbox;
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
  const run = failure?.run ?? (baseline.runs[0] as CaseRun);
  const verdict = await explain(runner, run, failure?.replays ?? { of: 0, failed: 0 });
  const history = await saveHistory(run, verdict);
  const result = {
    scenario,
    // A warning that is the failure appears once.
    warnings: warnings.filter(({ name }) => run.violation?.kind !== 'failOn' || name !== run.violation.invariant),
    notes,
    history,
    cases: map.cases,
    ...(signal.aborted && { interrupted: true as const }),
  };
  const common = { seed, tries, ms, places: map.places };
  if (!failure) {
    const all = map.pairs.length;
    if (pairsRun < all && !isPartial && gaps.length === 0) {
      notes.push(
        text(
          `The search ran ${pairsRun} of ${all} interleavings with two pauses. Increase the time limit to run the rest.`,
          `含两次暂停的交错顺序共 ${all} 种，已运行 ${pairsRun} 种。如需运行其余部分，请增加时间上限。`,
        ),
      );
    }
    const doubts = unconfirmed.length > 0 ? { unconfirmed: [...unconfirmed], places: withoutFailures(map.places) } : {};
    const untried = gaps.length > 0 ? { untriedSituations: gaps } : {};
    return { ...result, search: { found: false, ...common, ...untried, ...doubts } };
  }
  const { injected } = run.stage;
  const name = run.violation?.kind === 'failOn' ? run.violation.invariant : '';
  if (isObservedFailure(name))
    notes.push(
      text(`If this is intended, add "allow": ["${name}"].`, `如果这是预期行为，请添加 "allow": ["${name}"]。`),
    );
  const test = await saveTest(
    app.home,
    {
      format: 1,
      app: portablePath(app.home, app.path),
      invariant: verdict.finding?.invariant ?? '',
      expects: run.violation?.expects,
      description: credentials.json(verdict.diagnosis?.fault ?? verdict.sentence),
      ...run.planned,
      scenario: storedName(scenario),
    },
    (saved) => hasInvariant(deployment, { ...saved, scenario }),
  ).catch((error: unknown) => {
    notes.push(
      text(
        `The regression test could not be saved: ${errorMessage(error)}`,
        `无法保存回归测试：${errorMessage(error)}`,
      ),
    );
    return undefined;
  });
  return {
    ...result,
    test,
    search: {
      found: true,
      ...common,
      schedule: failure.original.stage.injected.map(describeFault),
      shrunk: injected.map(describeFault),
      faults: injected.map(({ fault: { fault, ...point }, step: { command } }) => ({
        kind: fault,
        target: point.callee ? point.server : command.connection.client.id,
        command: command.statement.label,
        ...point,
      })),
      playbacks: failure.replays,
      verdict,
      file: history,
    },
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
