/** Runs a scenario's `before` steps. */
import { randomBytes } from 'node:crypto';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { text } from '../../common/protocol/text.ts';
import { AppFileError } from '../service-file/app-file-error.ts';
import { parseDuration } from '../service-file/syntax.ts';
import type { Variables } from '../service-file/variables.ts';
import type { Deployment } from '../system/deployment.ts';
import { describeResponse, select, send } from '../system/http.ts';
import { withOutcome } from '../system/outcome.ts';
import { runSqlFile } from '../system/prepare.ts';
import { defaultRequestTimeout } from './requests.ts';

/** A `before` request failed. After a fault, the cause may be a connection that the service has not reopened. */
export class SetupError extends AppFileError {}

/**
 * Returns the variables for the rest of the run.
 * @throws AppFileError if a step fails.
 */
export async function runSetup(deployment: Deployment, scenario: string): Promise<Variables> {
  const { app, signal } = deployment.sandbox;
  const variables: Record<string, unknown> = { run: randomBytes(6).toString('hex') };
  for (const [i, step] of (app.config.scenarios[scenario]?.before ?? []).entries()) {
    const path = ['scenarios', scenario, 'before', i];
    if ('sql' in step) {
      await runSqlFile(deployment.sandbox, step, path);
      continue;
    }
    const instance = deployment.named('A');
    const limit = parseDuration(app.config.requestTimeout ?? defaultRequestTimeout);
    const response = withOutcome(
      await unlessAborted(signal, send(instance, step, limit, variables)),
      app.config.outcome,
    );
    const { status } = response;
    if (status === undefined || (status >= 400 && !step.mayRefuse?.includes(status))) {
      const result = describeResponse(response);
      const next = text(
        'Correct the request, or add the data that it needs to "prepare".',
        '请修正该请求，或在 "prepare" 中准备它需要的数据。',
      );
      const hasDetails = (status ?? 500) >= 500 && instance.program.output;
      throw new SetupError(
        app,
        path,
        text(`${step.send} failed (${result})`, `${step.send} 失败（${result}）`),
        hasDetails ? instance.program.withOutput(next) : next,
      );
    }
    for (const [name, selector] of Object.entries(step.save ?? {})) {
      variables[name] = select(response, selector);
      deployment.sandbox.credentials.saved(name, selector, variables[name]);
      if (variables[name] !== undefined) continue;
      const why = text(
        `the response to ${step.send} has no ${selector} (${describeResponse(response)})`,
        `${step.send} 的响应中没有 ${selector}（${describeResponse(response)}）`,
      );
      throw new SetupError(app, [...path, 'save', name], why);
    }
  }
  return variables;
}
