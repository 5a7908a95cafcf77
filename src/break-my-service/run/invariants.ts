/** Evaluates a scenario's invariants against the servers, the responses and the calls. */

import type { JsonPath } from '../../common/history/json-position.ts';
import type { OffendingRows } from '../../common/protocol/app/evidence.ts';
import { processRedactor } from '../../common/redaction/process-secrets.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { QueryResult } from '../../servers/core/app-data.ts';
import { countedCalls } from '../calls/call-counts.ts';
import { AppFileError } from '../service-file/app-file-error.ts';
import { callVariablesIn, routesFor } from '../service-file/call-conditions.ts';
import type { Invariants, Scenario } from '../service-file/config.ts';
import { stringifyExact } from '../service-file/exact-json.ts';
import { matchesStatus, parseCallCondition, parseCondition, type ResponseCondition } from '../service-file/syntax.ts';
import { countVariable, type Variables, variablesIn } from '../service-file/variables.ts';
import { parsedBody } from '../system/http.ts';
import { runQuery } from '../system/queries.ts';
import { runScript } from '../system/steps.ts';
import type { Violation } from './checker.ts';
import type { Attempt } from './execution.ts';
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
  const attempts = finalAttempts(stage);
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
    (await queries(context)) ?? conditions(context) ?? calls(context) ?? (await commands(context));
  const context = { stage, path: ['scenarios', name], scenario, variables, attempts };
  const violation = (await runAfter(stage, name, both)) ?? (await check(context));
  if (violation || !scenario.proposed || !stage.behavior.checksProposals) return violation;
  const proposed = { ...scenario, ...scenario.proposed, commands: {} };
  const difference = await check({ ...context, path: [...context.path, 'proposed'], scenario: proposed });
  return difference && { ...difference, proposed: true };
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

async function queries({ stage, path, scenario, variables }: Context): Promise<Violation | undefined> {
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
    const observed = value
      ? text(`the value was ${value}`, `实际值为 ${value}`)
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
  const contentOf = ({ request }: Attempt): string => JSON.stringify({ ...together[request - 1], name: undefined });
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
