/** Collects the reasons why a search without a failure still does not count as a pass. */

import type { AppFaultKind, TestedCase } from '../../common/protocol/app/cases.ts';
import { observedFailures } from '../../common/protocol/app/results.ts';
import { redact } from '../../common/redaction/process-secrets.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Deployment } from '../deploy/deployment.ts';
import { apparentOutcome } from '../deploy/traffic/outcome.ts';
import { describeResponse } from '../deploy/traffic/response.ts';
import { finalAttempts } from '../run/invariants.ts';
import { unhandledMessages } from '../run/message-limits.ts';
import type { CaseRun } from '../run/run-case.ts';
import { nameOf } from '../run/setup.ts';
import type { Scenario } from '../setup/service-file/config.ts';
import { proposalsOf } from '../setup/service-file/invariant-lists.ts';
import type { App } from '../setup/service-file/read.ts';
import { alwaysRefused, type Baseline } from './baseline.ts';
import { responsesIn } from './serial-responses.ts';

/** Explains that a scenario cannot fail. Returns undefined if it has an invariant, even a proposed one. */
export function missingInvariant(scenario: Scenario): Text | undefined {
  if (scenario.canFailBuild || proposalsOf(scenario).length > 0) return undefined;
  return text(
    'This scenario has no invariant, so nothing was checked. Add "noRows", "responses", "calls" or "commands".',
    '这个场景没有不变量，因此没有做任何检查。请添加 "noRows"、"responses"、"calls" 或 "commands"。',
  );
}

/** Returns whether a scenario still checks the invariant of a regression test. */
export function hasInvariant(deployment: Deployment, { scenario: name, invariant, expects }: TestedCase): boolean {
  const scenario = deployment.scenario(name);
  const { noRows, responses, calls, serial, commands, after } = scenario;
  const { failOn, allow } = deployment.config;
  const names = [
    ...Object.keys({ ...noRows, ...responses, ...calls, ...serial, ...commands }),
    ...proposalsOf(scenario).map((one) => one.name),
    ...after.filter((step) => !expects || Object.keys(step.expect).length > 0).map((step) => nameOf(deployment, step)),
    ...[...observedFailures, ...failOn].filter((one) => !allow.includes(one)),
  ];
  // The test may contain a credential that was not recognized when it was saved.
  return !invariant || names.some((one) => redact(one) === redact(invariant));
}

/** Returns the parts of a scenario that even its serial runs did not carry out. */
export function serialGaps({ config }: App, { runs }: Baseline): Text[] {
  return [...alwaysRefused(runs), ...(config.allow.includes('message-unhandled') ? [] : unhandledMessages(runs))];
}

const noFaults = text(
  '"faults" is empty, so the requests only ran one at a time.',
  '"faults" 为空，因此只逐个发送了请求。',
);

export class Gaps {
  readonly #scenario: Scenario;
  /** The outcomes that the bodies show without faults. Undefined if the file has its own rule. */
  readonly #usual: ReadonlySet<string | undefined> | undefined;
  /** One sentence for each kind of gap. */
  readonly #sentences = new Map<string, Text>();

  constructor({ config }: App, scenario: string, { runs }: Baseline, kinds?: readonly AppFaultKind[]) {
    this.#scenario = config.scenarios[scenario] as Scenario;
    this.#usual = config.outcome ? undefined : new Set(responsesIn(runs).map(apparentOutcome));
    const unchecked = missingInvariant(this.#scenario);
    if (unchecked) this.#sentences.set('invariant', unchecked);
    if ((kinds ?? this.#scenario.allowedFaults).length === 0) this.#sentences.set('faults', noFaults);
    for (const run of runs) this.record(run);
  }

  get sentences(): Text[] {
    return [...this.#sentences.values()];
  }

  /** Notes calls that got no faults, and a request that should have been retried, but whose failure has a 2xx status. */
  record({ stage }: CaseRun): void {
    for (const name of stage.deployment.running.flatMap(({ gateway }) => gateway.undecoded)) {
      this.#sentences.set(
        `undecoded ${name}`,
        text(
          `Traffic to ${name} was not plain HTTP/1, so it received no faults. Call it over plain HTTP, or mark it with "helper": true.`,
          `发往 ${name} 的流量不是明文 HTTP/1，因此没有被注入故障。请改用明文 HTTP 调用它，或为它设置 "helper": true。`,
        ),
      );
    }
    for (const attempt of finalAttempts(stage)) {
      const { request, response, invoke } = attempt;
      if (!response || !this.#scenario.together[request - 1]?.retry || !stage.hasFailedCommand(attempt)) continue;
      const shown = apparentOutcome(response);
      if (!shown || this.#usual?.has(shown) !== false) continue;
      const result = describeResponse(response);
      this.#sentences.set(
        'retry',
        text(
          `${invoke.operation} was not retried after a failed command, because its status is 2xx (${result}). If the body reports a failure, describe it in "outcome".`,
          `${invoke.operation} 在命令失败后没有重试，因为它的状态码是 2xx（${result}）。如果响应体表示失败，请用 "outcome" 加以说明。`,
        ),
      );
    }
  }
}
