/** Evaluates a scenario's invariants against the servers, the responses and the calls. */

import type { JsonPath } from '../../common/history/json-position.ts';
import type { OffendingRows } from '../../common/protocol/app/evidence.ts';
import { processRedactor } from '../../common/redaction/process-secrets.ts';
import { formatList } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { QueryResult } from '../../servers/core/app-data.ts';
import { runQuery } from '../deploy/data/queries.ts';
import { runScript } from '../deploy/data/steps.ts';
import { missingOutcome, withOutcome } from '../deploy/traffic/outcome.ts';
import { describeResponse, type HttpResponse, parsedBody } from '../deploy/traffic/response.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import { callVariablesIn, routesFor } from '../setup/service-file/call-conditions.ts';
import type { Invariants, Scenario } from '../setup/service-file/config.ts';
import { firstEqual } from '../setup/service-file/equal-requests.ts';
import { stringifyExact } from '../setup/service-file/exact-json.ts';
import { proposalsOf } from '../setup/service-file/invariant-lists.ts';
import {
  matchesStatus,
  parseCallCondition,
  parseCondition,
  type ResponseCondition,
} from '../setup/service-file/syntax.ts';
import { countVariable, type Variables, variablesIn } from '../setup/service-file/variables.ts';
import { countedCalls } from './call-counts.ts';
import type { Attempt } from './execution.ts';
import type { Violation } from './record/checker.ts';
import { type RunVariables, runAfter } from './setup.ts';
import type { AppStage } from './stage.ts';

const limits = { rows: 20, valueLength: 200, bodyForCommands: 4000 } as const;

interface Context {
  readonly stage: AppStage;
  readonly path: JsonPath;
  readonly scenario: Invariants & Pick<Scenario, 'commands' | 'together'>;
  readonly variables: Variables;
  /** The last attempt of each request, in the order of `together`. */
  readonly attempts: readonly Attempt[];
}

/** Returns the last attempt of each request, in the order of `together`. */
export function finalAttempts({ trace }: AppStage): Attempt[] {
  return [...new Map(trace.attempts.map((attempt) => [attempt.request, attempt])).values()].sort(
    (a, b) => a.request - b.request,
  );
}

/**
 * Returns the first violation.
 * @throws AppFileError if an invariant cannot be evaluated.
 */
export async function evaluateInvariants(
  stage: AppStage,
  name: string,
  scenario: Scenario,
  saved: RunVariables,
): Promise<Violation | undefined> {
  const { behavior, deployment, injected, trace } = stage;
  const [attempts, first] = [finalAttempts(stage), trace.attempts[0]];
  const hasEffect = trace.steps.some((step) => step.attempt === first && (step.isDurable || step.command.call));
  if (first?.response && hasEffect && injected.length === 0) behavior.successes.set(first.request, first.response);
  await stage.serialOrders?.end(stage);
  const violation = await evaluate(stage, name, scenario, saved, attempts);
  if (!violation || deployment.config.outcome || violation.query?.includes('{count.') === false) return violation;
  const rule = missingOutcome(
    [...behavior.successes.values()],
    attempts.flatMap(({ response }) => response ?? []),
  );
  if (!rule) return violation;
  const reread = attempts.map((one) => ({
    ...one,
    response: one.response && withOutcome(one.response, rule, stage.hasFailedCommand(one)),
  }));
  const remaining = await evaluate(stage, name, scenario, saved, reread);
  // A caller that reads only the status would be misled, so only the user can dismiss the violation.
  if (remaining?.invariant !== violation.invariant) {
    const body = describeResponse(attempts.find((_, i) => reread[i]?.response?.failure)?.response as HttpResponse);
    behavior.doubt ??= text(
      `"${violation.invariant}" is violated only if the response ${body} is a success. If it reports a failure, add "outcome": ${JSON.stringify(rule)} to ${deployment.sandbox.app.file}.`,
      `只有把响应 ${body} 算作成功时，才会违反“${violation.invariant}”。如果它表示失败，请在 ${deployment.sandbox.app.file} 中添加 "outcome": ${JSON.stringify(rule)}。`,
    );
  }
  return remaining;
}

async function evaluate(
  stage: AppStage,
  name: string,
  scenario: Scenario,
  saved: RunVariables,
  attempts: readonly Attempt[],
): Promise<Violation | undefined> {
  const variables: Record<string, unknown> = { ...saved.A, port: stage.deployment.named('A').port };
  for (const variable of variablesIn(JSON.stringify(scenario))) {
    const status = countVariable.exec(variable)?.[1];
    if (status) variables[variable] = attempts.filter(({ response }) => matchesStatus(status, response?.status)).length;
  }
  const both = { A: variables, B: { ...variables, ...saved.B } };
  for (const [variable, filter] of new Map(callVariablesIn(scenario))) {
    // An `after` step can cause further calls, so each use counts them again.
    const get = (): number => {
      const count = countedCalls(stage, filter, {}).length;
      if (count > 0) stage.matchedCalls.add(variable);
      return count;
    };
    for (const one of Object.values(both)) Object.defineProperty(one, variable, { get, enumerable: true });
  }
  const check = async (context: Context): Promise<Violation | undefined> =>
    (await queries(context)) ?? conditions(context) ?? calls(context) ?? serial(context) ?? (await commands(context));
  const context = { stage, path: ['scenarios', name], scenario, variables, attempts };
  const violation = (await runAfter(stage, name, both)) ?? (await check(context));
  if (violation || !scenario.proposed || !stage.behavior.checksProposals) return violation;
  const differences: Violation[] = [];
  for (const { kind, name } of proposalsOf(scenario)) {
    const only = {
      ...scenario,
      noRows: {},
      responses: {},
      calls: {},
      serial: {},
      commands: {},
      [kind]: { [name]: scenario.proposed[kind][name] },
    };
    const difference = await check({ ...context, path: [...context.path, 'proposed'], scenario: only });
    if (difference && stage.injected.length > 0) return { ...difference, proposed: true };
    if (difference) differences.push(difference);
  }
  return question(differences, stage.deployment.sandbox.app.file);
}

/** Asks about the proposals that a run without faults violates. One answer settles all of them. */
function question(differences: readonly Violation[], file: string): Violation | undefined {
  const [first] = differences;
  if (!first) return undefined;
  const names = formatList(differences.map(({ invariant }) => `"${invariant}"`));
  const observed = text(
    `${first.observed.en}. Is that intended? If so, delete ${names.en} from "proposed" in ${file}. If it is a bug, accept the proposals in the editor or with --accept, and the test fails until you fix it`,
    `${first.observed['zh-cn']}。这符合预期吗？如果符合，请从 ${file} 的 "proposed" 中删除 ${names['zh-cn']}。如果是 bug，请在编辑器中或用 --accept 接受建议，此后测试会一直失败，直到修复为止`,
  );
  return { ...first, observed, proposed: true };
}

/** Describes the first value in a row that misses a column such as `expected` or `expected_max` after it. */
function missedValue({ columns, values: [row = []] }: OffendingRows): Text | undefined {
  for (const [i, column] of columns.entries()) {
    const at = columns.findLastIndex((one, j) => j < i && !one.startsWith('expected'));
    if (!column.startsWith('expected') || at < 0 || row[i] === row[at]) continue;
    const excess = Math.sign(Number(row[at]) - Number(row[i]));
    const [allowed, en, zh] = column.endsWith('_min')
      ? [1, 'at least ', '至少']
      : column.endsWith('_max')
        ? [-1, 'at most ', '至多']
        : [0, '', ''];
    if (excess === 0 || excess === allowed) continue;
    const [actual, expected] = [row[at], row[i]].map((one) =>
      String(one).replace(/^(-?\d+)(?:\.0+|(\.\d+?)0+)$/, '$1$2'),
    );
    const name = columns[at] === 'actual' ? text('the value', '该值') : text(`${columns[at]}`, `${columns[at]} `);
    return text(
      `${name.en} should be ${en}${expected}, but was ${actual}`,
      `${name['zh-cn']}应${zh}为 ${expected}，实际为 ${actual}`,
    );
  }
  return undefined;
}

function tableOf({ columns, rows }: QueryResult): OffendingRows {
  const cell = (value: string | null, i: number): string | null => {
    // The column's name tells the redactor whether the value is a password.
    const [shown = null] = Object.values(
      processRedactor().json({ [columns[i] ?? '']: value }) as Record<string, string | null>,
    );
    return shown && shown.length > limits.valueLength ? `${shown.slice(0, limits.valueLength)}…` : shown;
  };
  return { columns, values: rows.slice(0, limits.rows).map((row) => row.map(cell)), total: rows.length };
}

async function queries({ stage, path, scenario, variables, attempts }: Context): Promise<Violation | undefined> {
  const { sandbox } = stage.deployment;
  for (const [invariant, entry] of Object.entries(scenario.noRows)) {
    const invalid = (why: Text): AppFileError => new AppFileError(sandbox.app, [...path, 'noRows', invariant], why);
    const result = await runQuery(sandbox, entry, [...path, 'noRows', invariant], variables);
    const count = result?.rows.length ?? 0;
    if (!result || result.columns.length + count === 0) {
      throw invalid(
        text(
          `"${invariant}" must be one query that selects at least one column`,
          `“${invariant}”必须是一条至少返回一列的查询`,
        ),
      );
    }
    if (count === 0) continue;
    const rows = tableOf(result);
    // "Returned 1 row" would contradict a count of 2.
    const isAmount = path.at(-1) === 'proposed' || /^(count|sum)\b/i.test(String(rows.columns));
    const value = isAmount && count * rows.columns.length === 1 && rows.values[0]?.[0];
    const stated = missedValue(rows) ?? (value && text(`the value was ${value}`, `实际值为 ${value}`));
    const successes = attempts.filter(({ response }) => (response?.status ?? 500) < 400).length;
    const observed = stated
      ? text(
          `${successes} of ${attempts.length} ${attempts.length === 1 ? 'request' : 'requests'} succeeded, and ${stated.en}`,
          `${attempts.length} 个请求中有 ${successes} 个成功，${stated['zh-cn']}`,
        )
      : text(`the query returned ${count} ${count === 1 ? 'row' : 'rows'}`, `查询返回了 ${count} 行`);
    return { kind: 'noRows', invariant, query: entry.query, observed, rows };
  }
  return undefined;
}

export function countMatches({ status, containing }: ResponseCondition, attempts: readonly Attempt[]): number {
  return attempts.filter(
    ({ response }) => matchesStatus(status, response?.status) && response?.body.includes(containing),
  ).length;
}

/** A fault may make any request fail, so a disrupted run is checked only for too many responses below 500. */
function conditions({ stage: { isDisrupted }, scenario, attempts }: Context): Violation | undefined {
  for (const [invariant, condition] of Object.entries(scenario.responses)) {
    const parsed = parseCondition(condition);
    const { min, max, status } = parsed;
    const count = countMatches(parsed, attempts);
    if (isDisrupted ? count <= max || status.startsWith('5') : count >= min && count <= max) continue;
    const rows = attempts.map(({ invoke, response }) => [
      invoke.process,
      invoke.operation,
      response?.failure
        ? `${response.failure.httpStatus} → ${response.status}`
        : (response?.status?.toString() ?? null),
      response?.body ?? null,
    ]);
    const observed = text(`expected ${condition}, but got ${count}`, `要求 ${condition}，实际有 ${count} 个`);
    return {
      kind: 'responses',
      invariant,
      observed,
      rows: tableOf({ columns: ['instance', 'request', 'status', 'body'], rows }),
    };
  }
  return undefined;
}

/** A request that a fault made fail owes no call. One call is still owed if an identical request reported success. */
function owesCalls({ stage, scenario: { together }, attempts }: Context, min: number): boolean {
  const contentOf = ({ request }: Attempt): number => firstEqual(together, request);
  const successes = attempts.filter(({ response }) => (response?.status ?? 500) < 400);
  if (!stage.isDisrupted || successes.length === attempts.length) return true;
  return min === 1 && attempts.every((one) => successes.map(contentOf).includes(contentOf(one)));
}

function calls(context: Context): Violation | undefined {
  const { stage, scenario, variables } = context;
  const { app, credentials } = stage.deployment.sandbox;
  for (const [invariant, condition] of Object.entries(scenario.calls)) {
    const parsed = parseCallCondition(condition);
    const counted = countedCalls(stage, parsed, variables);
    const count = counted.length;
    if (count > 0) stage.matchedCalls.add(condition);
    const tooMany = count > parsed.max;
    if (!tooMany && (count >= parsed.min || !owesCalls(context, parsed.min))) continue;
    const rows = counted.map(({ call: { invoke, command } }) => {
      const [path, body, key] = command.args;
      return [invoke?.process, path, key, body].map((one) =>
        one === undefined ? null : credentials.text(typeof one === 'string' ? one : stringifyExact(one)),
      );
    });
    const service = routesFor(app.config, parsed)[0]?.service ?? '';
    return {
      kind: 'calls',
      invariant,
      observed: text(
        `expected ${condition}, but ${count || 'none'} took effect`,
        `要求 ${condition}，实际生效 ${count} 次`,
      ),
      calls: { service, route: parsed.route, tooMany, deliveries: counted.map(({ invoke }) => invoke.op) },
      ...(count > 0 && { rows: tableOf({ columns: ['caller', 'path', 'key', 'body'], rows }) }),
    };
  }
  return undefined;
}

function serial({ stage, scenario }: Context): Violation | undefined {
  for (const [invariant, except] of Object.entries(scenario.serial)) {
    const difference = stage.serialOrders?.differenceOf(stage, except);
    if (difference) return { ...difference, invariant };
  }
  return undefined;
}

async function commands({
  stage: { deployment },
  path,
  scenario,
  variables,
  attempts,
}: Context): Promise<Violation | undefined> {
  for (const [invariant, command] of Object.entries(scenario.commands)) {
    const responses = attempts.map(({ response }) =>
      response?.status
        ? {
            status: response.status,
            body: parsedBody({ ...response, body: response.body.slice(0, limits.bodyForCommands) }),
          }
        : { status: null, body: null },
    );
    const { program, ending } = await runScript(deployment.sandbox, {
      name: invariant,
      command,
      path: [...path, 'commands', invariant],
      variables: { ...variables, port: deployment.named('A').port },
      env: { DLAB_RESPONSES: stringifyExact(responses) },
    });
    if (program.succeeded) continue;
    return {
      kind: 'commands',
      invariant,
      observed: text(`the command ${ending.en}`, `命令${ending['zh-cn']}`),
      output: program.output,
    };
  }
  return undefined;
}
