/** Describes the responses of a scenario's serial runs, and rejects a scenario in which none succeeds. */

import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { apparentOutcome } from '../deploy/traffic/outcome.ts';
import { describeResponse, type HttpResponse } from '../deploy/traffic/response.ts';
import { explainRejection, type Rejection, rejectionOf } from '../deploy/traffic/server-errors.ts';
import { finalAttempts } from '../run/invariants.ts';
import type { CaseRun } from '../run/run-case.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import type { App } from '../setup/service-file/read.ts';

export const responsesIn = (runs: readonly CaseRun[]): HttpResponse[] =>
  runs.flatMap(({ stage }) => finalAttempts(stage).flatMap(({ response }) => response ?? []));

/** Lists the responses of the first serial run, in the order of the requests. */
export function serialResponses([first]: readonly CaseRun[]): string {
  return (first ? finalAttempts(first.stage) : [])
    .map(({ invoke, response }) => `${invoke.operation}: ${response && describeResponse(response)}`)
    .join('; ');
}

/** Returns a sentence, with a leading space, if the bodies seem to carry an outcome that the file does not describe. */
export function outcomeAdvice({ config }: App, runs: readonly CaseRun[]): Text {
  return !config.outcome && responsesIn(runs).some(apparentOutcome)
    ? text(
        ' If the service reports failures in the response body, describe them in "outcome".',
        '如果服务在响应体中报告失败，请用 "outcome" 加以说明。',
      )
    : text('', '');
}

/**
 * Returns the next step for a scenario that tests nothing. A refused login, or a server's error to the first request of
 * a run, replaces the usual advice. An error in a `before` step or in background work may be unrelated, and precedes it.
 */
export function adviceAfter(runs: readonly CaseRun[], usual: Text): Text {
  const errors = runs[0]?.stage.deployment.processes.map(({ gateway }) => gateway.errors) ?? [];
  const inTraces = (isBackground: boolean): Rejection[] =>
    runs
      .flatMap(({ stage: { trace } }) =>
        trace.steps.filter((one) => one.attempt === (isBackground ? undefined : trace.attempts[0])),
      )
      .flatMap(({ command, reply }) => rejectionOf(command.connection, reply));
  const cause = errors.find(({ login }) => login)?.login ?? inTraces(false).at(-1);
  if (cause) return explainRejection(cause);
  const possible = errors.find(({ inSetup }) => inSetup)?.inSetup ?? inTraces(true).at(-1);
  return possible ? joinSentences([explainRejection(possible), usual]) : usual;
}

/** @throws AppFileError if no request succeeded. */
export function requireSuccess(app: App, scenario: string, runs: readonly CaseRun[]): void {
  const statuses = responsesIn(runs).map(({ status = 500 }) => status);
  if (statuses.some((status) => status < 400)) return;
  const responses = serialResponses(runs);
  const path = ['scenarios', scenario, 'together'];
  const next = text('Check the paths, the credentials and the seed data.', '请检查路径、凭据和初始数据。');
  if (statuses.every((status) => status < 500)) {
    const why = text(`the service refused every request (${responses})`, `服务拒绝了所有请求（${responses}）`);
    throw new AppFileError(app, path, why, adviceAfter(runs, next));
  }
  const why = text(
    `no request succeeded, even without faults (${responses})`,
    `即使不注入故障，也没有任何请求成功（${responses}）`,
  );
  const program = runs[0]?.stage.deployment.named('A').program;
  throw new AppFileError(app, path, why, adviceAfter(runs, program?.output ? program.withOutput(next) : next));
}
