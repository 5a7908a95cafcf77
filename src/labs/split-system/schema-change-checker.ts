/**
 * Measures the impact of a schema change. The checker distinguishes direct failures, where an operation's own SQL no
 * longer works, from indirect failures, where an operation calls a broken service.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { Operation, RunOperation } from '../../common/run-model/model-types.ts';
import { succeeded } from '../../common/run-model/operations.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { joinSentences, text } from '../../common/text/text.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { monolithOperations, operations, type ServiceOperation } from './operations.ts';

export interface Impact {
  /** The migration that changed the table. */
  readonly change: Operation;
  /** The statements that failed because of the change. */
  readonly errors: readonly Operation[];
  /** Operations with a query that must be rewritten. */
  readonly broken: readonly ServiceOperation[];
  /** Operations that failed because a dependency failed. */
  readonly behind: readonly ServiceOperation[];
}

/**
 * Returns the impact of a change to the price table. The result is undefined unless the change was made and every
 * operation completed afterward.
 * @param nth the zero-based index of the change
 */
export function impactOf(
  events: readonly HistoryEvent[],
  nth: number,
  entries: readonly ServiceOperation[],
): Impact | undefined {
  const run = runModelOf(events);
  const change = run.requests.filter((one) => one.name === 'addCurrency' && succeeded(one))[nth];
  if (!change) return undefined;
  const tried = entries.map((entry) => {
    const request = run.requests.find(
      ({ from, process, name }) => from > change.from && process === entry.process && name === entry.operation,
    );
    return { entry, request, errors: run.childrenOf(request).filter(isSchemaError) };
  });
  if (tried.some(({ request }) => !request?.completion)) return undefined;
  return {
    change,
    errors: tried.flatMap(({ errors }) => errors),
    broken: tried.filter(({ errors }) => errors.length > 0).map(({ entry }) => entry),
    behind: tried
      .filter(({ request, errors }) => request?.outcome !== 'ok' && errors.length === 0)
      .map(({ entry }) => entry),
  };
}

/** Returns whether a statement failed on an undefined column (SQLSTATE 42703) or table (42P01). */
function isSchemaError({ name, outcome, error = '' }: RunOperation): boolean {
  return name === 'postgres.query' && outcome === 'fail' && /does not exist/.test(error);
}

/**
 * Compares the impact of the schema change before and after the split. After the split, the change must break queries
 * only in the service that owns the table.
 */
export function checkImpact(events: readonly HistoryEvent[]): CheckResult {
  const before = impactOf(events, 0, monolithOperations);
  const after = impactOf(events, 1, operations);
  if (!before || !after || before.broken.length === 0 || after.broken.length === 0) return nothingChanged;
  const [n, all] = [before.broken.length, monolithOperations.length];
  const modules = unique(before.broken.map(({ module }) => module));
  const baseline = text(
    `In the shared schema, adding a currency to prices broke queries in ${n} of ${all} operations, across ${modules.length} of 5 modules (${modules.join(', ')}).`,
    `在同一个 schema 里，给价格加上货币后，${all} 个操作中有 ${n} 个的语句失效，涉及 5 个模块中的 ${modules.length} 个（${modules.join('、')}）。`,
  );
  const result = checkContained(after, 'orders', 'module');
  const figures = { touchedBefore: n, touchedAfter: after.broken.length };
  return { ...result, sentence: joinSentences([baseline, result.sentence]), figures };
}

/** Checks that a schema change made after the second split breaks only the price service's queries. */
export function checkSecondImpact(events: readonly HistoryEvent[]): CheckResult {
  const touched = impactOf(events, 0, operations);
  if (!touched || touched.broken.length === 0) return nothingChanged;
  return { ...checkContained(touched, 'price', 'process'), figures: { touchedAgain: touched.broken.length } };
}

/** @param unit What counts as a service. Until the second split, a module's processes belong together. */
function checkContained({ broken, behind }: Impact, owner: string, unit: 'module' | 'process'): CheckResult {
  const foreign = unique(broken.flatMap((one) => (one[unit] === owner ? [] : one.process)));
  if (foreign.length > 0) {
    const sentence = text(
      `After the split, adding a currency to prices still broke queries in ${foreign.join(', ')}. Only the ${owner} service should read the price table.`,
      `拆分之后，给价格加上货币仍让 ${foreign.join('、')} 的语句失效。只有 ${owner} 服务才应该读价格表。`,
    );
    return violated('change-touches-others', sentence);
  }
  const sentence = text(
    `After the split, adding a currency to prices broke queries in only ${broken.length} of ${operations.length} operations, all in the ${owner} service. Another ${behind.length} failed while the price API was broken, but needed no code changes.`,
    `拆分之后再给价格加上货币，${operations.length} 个操作中只有 ${broken.length} 个的语句失效，全在 ${owner} 里。另有 ${behind.length} 个只是要等价格接口恢复，代码不用改。`,
  );
  return passed('change-contained', sentence);
}

const nothingChanged: CheckResult = inconclusive(
  'change-not-seen',
  text('The history does not show which operations the schema change affected.', '看不出这次改动波及了什么。'),
);

function unique(names: readonly string[]): string[] {
  return [...new Set(names)];
}
