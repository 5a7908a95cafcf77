/** Detects a login that only instance A knows. B's refusal would look like the correct refusal of a duplicate. */
import { text } from '../../common/text/text.ts';
import { looksRefused } from '../deploy/traffic/outcome.ts';
import { describeResponse } from '../deploy/traffic/response.ts';
import type { Attempt } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import type { ScenarioRunner } from './scenario-runner.ts';

function tookEffect({ stage }: CaseRun, attempt: Attempt | undefined): boolean {
  const response = attempt?.response;
  const hasWritten = stage.trace.steps.some((step) => step.attempt === attempt && step.isDurable);
  return response !== undefined && (response.status ?? 500) < 400 && !looksRefused(response) && hasWritten;
}

/** @throws AppFileError if a request works on A, but none works on B, even when it is the first to arrive. */
export async function requireSharedSession(runner: ScenarioRunner): Promise<void> {
  const { scenario, baseline, behavior, deployment } = runner;
  const { app } = deployment.sandbox;
  const worksOnB = (run: CaseRun): boolean =>
    run.stage.trace.attempts.some((attempt) => attempt.invoke.process === 'B' && tookEffect(run, attempt));
  const logsIn = app.config.scenarios[scenario]?.before?.some((step) => 'send' in step);
  const onA = baseline.runs.find((run) => run.planned.order.length > 1 && tookEffect(run, run.stage.trace.attempts[0]));
  if (!logsIn || !onA || baseline.runs.some(worksOnB)) return;
  behavior.startsOnB = true;
  const run = await runner.serial(onA.planned.order.slice(0, 1), 'observe').finally(() => {
    behavior.startsOnB = false;
  });
  const { invoke, response } = run.stage.trace.attempts[0] as Attempt;
  if (!response || worksOnB(run)) return;
  throw new AppFileError(
    app,
    ['scenarios', scenario, 'before'],
    text(
      `${invoke.operation} works only on instance A, which ran the "before" steps, so no race is possible (B: ${describeResponse(response)})`,
      `${invoke.operation} 只在执行了 "before" 步骤的实例 A 上生效，因此不可能出现竞争（B：${describeResponse(response)}）`,
    ),
    text(
      'If the service keeps its sessions in memory, add "perInstance": true to the login steps.',
      '如果服务把会话保存在内存中，请给登录步骤添加 "perInstance": true。',
    ),
  );
}
