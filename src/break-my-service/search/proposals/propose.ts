/** Repeats a scenario's serial runs to propose its invariants, and writes them to the service file. */

import { quoteName } from '../../../common/sql/qualified-tables.ts';
import { type Language, type Text, text } from '../../../common/text/text.ts';
import type { SqlDatabase } from '../../deploy/data/databases.ts';
import { runQuery } from '../../deploy/data/queries.ts';
import type { AppSandbox } from '../../deploy/sandbox.ts';
import { inferOutcome, looksRefused, withOutcome } from '../../deploy/traffic/outcome.ts';
import { isSql } from '../../run/record/steps.ts';
import type { CaseRun } from '../../run/run-case.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import {
  type Invariants,
  type OutcomeRule,
  type Query,
  type Scenario,
  type SqlTarget,
  serviceOf,
} from '../../setup/service-file/config.ts';
import type { JsonEdit } from '../../setup/service-file/edit.ts';
import { endpointOf } from '../../setup/service-file/endpoints.ts';
import { proposalsOf } from '../../setup/service-file/invariant-lists.ts';
import type { App } from '../../setup/service-file/read.ts';
import { asWritten } from '../../setup/service-file/resolve.ts';
import { matchesStatus } from '../../setup/service-file/syntax.ts';
import type { ScenarioRunner } from '../scenario-runner.ts';
import { adviceAfter, responsesIn, serialResponses } from '../serial-responses.ts';
import { requireSharedSession } from '../shared-session.ts';
import type { Table } from '../tables.ts';
import { deriveAllOrNothing, type SampledTable } from './all-or-nothing.ts';
import { callLimits, unsafeCalls } from './call-limits.ts';
import { type Derived, deriveInvariants } from './derive.ts';
import { hasStock, limitOnSuccesses } from './oversales.ts';
import { belowZero, repeatedCharges } from './questions.ts';
import { growingOrders, sample, tablesOf } from './samples.ts';
import { saveProposals } from './save.ts';

/** Repeating a run reveals the values that are random or depend on the time. */
const repeats = 3;
const serialName = text('a serial order explains the outcome', '结果与某种串行顺序一致');

/**
 * Fills a scenario's `proposed` field, and sets `outcome` if the responses need it. Returns notes for the user.
 * @throws AppFileError if the service refused the requests, or they changed nothing.
 */
export async function propose(runner: ScenarioRunner, language: Language): Promise<Text[]> {
  const { scenario: name, deployment, baseline } = runner;
  const { app, progress } = deployment.sandbox;
  const { config } = app;
  const scenario = deployment.scenario(name);
  if (!scenario.canFailBuild) requireEffect(runner);
  await requireSharedSession(runner);
  progress(text(`${name}: proposing invariants`, `${name}：正在生成建议的不变量`));
  const { writtenTables } = runner.effects;
  const steps = baseline.runs.flatMap(({ stage }) => stage.trace.steps.filter(isSql));
  const used = new Set(steps.flatMap(({ command }) => command.statement.subjects.map((one) => one.toLowerCase())));
  const written = await tablesOf(runner, writtenTables);
  const onlyRead = [...used].filter((table) => !writtenTables.includes(table));
  const tables = [...written, ...(await tablesOf(runner, onlyRead)).filter(hasStock)];
  const orders = growingOrders(runner);
  // The serial orders replace the bounds. What they do themselves can still raise a question.
  const { proposesSerial } = scenario;
  const samples = await (proposesSerial
    ? sample(runner, tables, [...orders, ...orders])
    : sample(runner, tables, Array.from({ length: repeats }, () => orders).flat(), 'observe'));
  const runs = samples.map(({ run }) => run);
  const alone = responsesIn(runs.filter(({ planned }) => planned.order.length === 1));
  const inferred = config.outcome ? undefined : inferOutcome(alone);
  // A new rule must not change the results of accepted invariants, or reject the other responses of a login.
  const isAffected = (one: Scenario): boolean =>
    one.canFailBuild || (inferred?.success['$'] !== undefined && one.before.some((step) => 'send' in step));
  const outcome = Object.values(config.scenarios).some(isAffected) ? undefined : inferred;
  const status = alone.some((response) => matchesStatus('2xx', response.status)) ? '2xx' : '3xx';
  const successesUnder =
    (rule: OutcomeRule | undefined) =>
    (run: CaseRun): number =>
      responsesIn([run]).filter((response) => matchesStatus(status, withOutcome(response, rule).status)).length;
  const successesIn = successesUnder(outcome);

  const sampled = tables.map((table, i) => ({
    ...table,
    samples: samples.map(({ run, before, after }) => ({
      order: run.planned.order,
      successes: successesIn(run),
      before: before[i] ?? [],
      after: after[i] ?? [],
    })),
  }));
  // A recording asks about each endpoint once, because a question ends the scenario before its races.
  const asks =
    !proposesSerial || (scenario.together.length > 1 && new Set(scenario.together.map(endpointOf)).size === 1);
  const changed = asks ? sampled.slice(0, written.length) : [];
  const forEach = (derive: (table: SampledTable) => Derived[]): (Derived & SqlTarget)[] =>
    changed.flatMap((table) => derive(table).map((one) => ({ ...one, ...targetOf(app, table.database) })));
  const charges = forEach((table) => repeatedCharges(table, scenario));
  const calls = [...callLimits(unsafeCalls(config), scenario, runs, language)];
  // After a fix, a repeated request may succeed and change nothing.
  const mayBeFixed = charges.length > 0 || calls.some(({ isQuestion }) => isQuestion);
  const count = inferred === outcome && !mayBeFixed ? `\${count.${status}}` : undefined;
  const derived = forEach(({ name, columns, samples }) => deriveInvariants(name, columns, samples, count));
  const noRows: Record<string, Query> = {};
  for (const { name, ...entry } of [
    ...forEach(belowZero),
    ...charges,
    ...(proposesSerial ? [] : [...derived, ...(await acrossTables(deployment.sandbox, changed))]),
  ])
    if (deployment.sandbox.credentials.text(entry.query) === entry.query) noRows[name[language]] = entry;
  const most = Math.max(...[...runs, ...baseline.runs].map(successesIn));
  const claim = text(`at most ${most} of the requests can succeed`, `最多 ${most} 个请求成功`)[language];
  const isLimited = !proposesSerial && most > 0 && most < scenario.together.length && !baseline.runs.some(onlyQueues);
  const limit = asks && limitOnSuccesses(sampled, runs, scenario, successesUnder(inferred));
  const responses = {
    ...(limit && { [deployment.sandbox.credentials.text(limit.name[language])]: `at most ${limit.most} ${status}` }),
    ...(isLimited && { [claim]: `at most ${most} ${status}` }),
  };
  const serial = proposesSerial ? { [serialName[language]]: [] } : {};
  const proposed = {
    noRows,
    responses,
    calls: Object.fromEntries(calls.map(({ name, rule }) => [name, rule])),
    serial,
  };
  if (proposalsOf({ proposed }).length === 0) {
    return [
      text(
        'No invariant could be proposed: the serial runs changed no row count or amount in a repeatable way, and refused no request.',
        '无法给出建议的不变量：串行运行没有以可重复的方式改变行数或数值，也没有拒绝任何请求。',
      ),
    ];
  }
  scenario.proposed = proposed;
  config.outcome ??= outcome;
  return save(runner, proposed, outcome ? [{ path: ['outcome'], value: outcome, before: 'scenarios' }] : []);
}

/** The success of such a request promises nothing, because a consumer can still refuse the work. */
function onlyQueues({ stage: { trace } }: CaseRun): boolean {
  const writes = trace.steps.filter((step) => isSql(step) && step.command.statement.role === 'write');
  return writes.length > 0 && writes.every(({ handling }) => handling && !handling.delivery.message.replyTo);
}

function targetOf(app: App, { kind, service }: SqlDatabase): SqlTarget {
  const server = kind === serviceOf(app.config, service).sqlServer ? undefined : kind;
  return { ...(service && { service }), ...(server && { server }) };
}

/** A query cannot reach every table of another server, so each is tried on the data that the last serial run left. */
async function acrossTables(sandbox: AppSandbox, tables: (Table & SampledTable)[]): Promise<(Derived & SqlTarget)[]> {
  const home = (tables.find(({ database }) => database.service === undefined) ?? tables[0])?.database;
  if (!home) return [];
  const qualified = tables.map(({ database, columns, ...table }) => {
    const prefix = database.data === home.data ? '' : `${quoteName(database.name, home.dialect)}.`;
    return { ...table, columns: columns.map((column) => ({ ...column, table: prefix + column.table })) };
  });
  const usable: (Derived & SqlTarget)[] = [];
  for (const one of deriveAllOrNothing(qualified)) {
    const entry = { ...one, ...targetOf(sandbox.app, home) };
    const result = await runQuery(sandbox, entry, [one.name.en], {}).catch((error) => sandbox.log(`${error}`));
    if (result?.rows.length === 0) usable.push(entry);
  }
  return usable;
}

function requireEffect({ scenario, deployment, baseline, effects }: ScenarioRunner): void {
  const { app } = deployment.sandbox;
  if (app.config.outcome || !responsesIn(baseline.runs).every(looksRefused))
    return void effects.requireTested(baseline.runs);
  const responses = serialResponses(baseline.runs);
  throw new AppFileError(
    app,
    ['scenarios', scenario, 'together'],
    text(`every response body reports a failure (${responses})`, `所有响应体都表示失败（${responses}）`),
    adviceAfter(
      baseline.runs,
      text(
        'Check the seed data. If the request needs a session, log in with a step in "before". If these responses are successes, describe them in "outcome".',
        '请检查初始数据。如果请求需要会话，请在 "before" 中添加登录步骤。如果这些响应其实表示成功，请用 "outcome" 加以说明。',
      ),
    ),
  );
}

async function save({ scenario, deployment }: ScenarioRunner, proposed: Invariants, more: JsonEdit[]): Promise<Text[]> {
  const { app } = deployment.sandbox;
  const failures = await saveProposals(deployment.sandbox, (current) => {
    const onDisk = current.scenarios[scenario];
    if (!onDisk?.proposed || proposalsOf(onDisk).length > 0 || (more.length > 0 && current.outcome)) return false;
    return [{ path: ['scenarios', scenario, 'proposed'], value: asWritten(proposed) }, ...more];
  });
  if (failures.length > 0) return failures;
  return more.map(({ value }) =>
    text(
      `The service reports its outcome in the response body, so "outcome": ${JSON.stringify(value)} was added to ${app.file}.`,
      `服务在响应体中报告结果，因此已在 ${app.file} 中添加 "outcome": ${JSON.stringify(value)}。`,
    ),
  );
}
