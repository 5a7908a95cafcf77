/** Finds a service that goes on failing after one fault has passed, although it looks healthy to a supervisor. */
import { until } from '../../common/platform/timeouts.ts';
import { failsCommand } from '../../common/protocol/app/cases.ts';
import { text } from '../../common/text/text.ts';
import { recoveryLimit } from '../deploy/processes/subscriptions.ts';
import { describeResponse } from '../deploy/traffic/response.ts';
import type { Attempt } from '../run/execution.ts';
import { type CaseRun, withViolation } from '../run/run-case.ts';

/** In milliseconds. */
const timing = { betweenRuns: 100, ready: 1000 } as const;
/** The most times that one error is repeated to drain a pool. */
const largestPool = 32;

/** Repeated errors, or a failed call, may open a circuit breaker for longer than the search waits. */
export function mayFailForGood({ violation, stage: { injected, deployment } }: CaseRun): boolean {
  const isSingle =
    injected.length === 1 && injected.every(({ fault, step }) => failsCommand(fault) && !step.command.call);
  return isSingle && !violation && !deployment.config.allow.includes('not-recovered');
}

/**
 * Returns `run`, with a violation if a request fails in every later serial run until the service is restarted.
 * @param expected a serial run from before the fault
 * @param first the first serial run after the fault
 */
export async function withLastingFailure(
  run: CaseRun,
  expected: CaseRun,
  first: CaseRun,
  again: () => Promise<CaseRun>,
): Promise<CaseRun> {
  const { deployment, behavior, injected } = run.stage;
  const levelOf = ({ response }: Attempt): number => Math.floor((response?.status ?? 500) / 100);
  const usual = new Map(expected.stage.trace.attempts.map((one) => [one.request, Math.max(3, levelOf(one))]));
  // A leaked lock can end in a refusal. A rate limit is caused by the search itself.
  const failedIn = ({ stage }: CaseRun): Attempt | undefined =>
    stage.trace.attempts.find((one) => levelOf(one) > (usual.get(one.request) ?? 5) && one.response?.status !== 429);
  const isReady = async (): Promise<boolean> =>
    !(await Promise.all(deployment.processes.map((one) => one.obstacle(timing.ready)))).some(Boolean);
  let failed = failedIn(first);
  // Only another request shows that a process has recovered. A supervisor would restart one that is not ready.
  const isOver = async (): Promise<boolean> => {
    failed = failed && (await isReady()) ? failedIn(await again()) : undefined;
    return !failed;
  };
  const limit = behavior.isHopeless ? deployment.config.settle : recoveryLimit;
  await until(isOver, { pause: timing.betweenRuns, limit });
  if (!failed?.response) return run;
  await deployment.restartAll();
  if (failedIn(await again())) return run;
  behavior.isHopeless = true;
  const [{ operation, process }, result] = [failed.invoke, describeResponse(failed.response)];
  const label = injected[0]?.step.command.statement.label;
  const observed = text(
    `After ${label} had failed once, ${operation} kept failing on ${process} (${result}) until a restart.`,
    `${label} 失败一次之后，${operation} 在 ${process} 上持续失败（${result}），直到重启才恢复。`,
  );
  return withViolation(run, { kind: 'failOn', invariant: 'not-recovered', observed });
}

/**
 * Repeats a run for as long as the connection that got its error stays open and unused. Returns `run`, with a violation
 * if the request then fails before it gets to the same command.
 * @param first the first serial run after the fault
 */
export async function withDrainedPool(run: CaseRun, first: CaseRun, repeat: () => Promise<CaseRun>): Promise<CaseRun> {
  const {
    deployment,
    injected: [hit],
  } = run.stage;
  if (!hit?.fault.error || !hit.step.attempt || run.violation) return run;
  const { connection, statement } = hit.step.command;
  const isKept = ({ stage }: CaseRun): boolean =>
    !connection.socket.destroyed && stage.trace.steps.every(({ command }) => command.connection !== connection);
  for (let [last, errors] = [first, 1]; errors <= largestPool && isKept(last); errors++) {
    last = await repeat();
    // Only the error counts. The case may also have a second fault that is never reached.
    if (last.stage.injected.length > 0) continue;
    const failed = last.stage.trace.attempts.find(({ request }) => request === hit.fault.request);
    if (!failed?.response || (failed.response.status ?? 500) < 500) break;
    await deployment.restartAll();
    const [{ operation }, who, result] = [failed.invoke, connection.client.id, describeResponse(failed.response)];
    const observed = text(
      `Each time that ${statement.label} failed, ${who} stopped using the connection but kept it open. After ${errors} errors, ${operation} failed without reaching that command (${result}).`,
      `${statement.label} 每失败一次，${who} 就不再使用那条连接，却一直占着它。出错 ${errors} 次之后，${operation} 还没执行到这条命令就失败了（${result}）。`,
    );
    return withViolation(run, { kind: 'failOn', invariant: 'not-recovered', observed });
  }
  return run;
}
