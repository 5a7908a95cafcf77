/**
 * Measures the impact of a schema change. The checker distinguishes direct failures, where an operation's own SQL no
 * longer works, from indirect failures, where an operation calls a broken service.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { Operation, RunOperation } from '../../common/run-model/model-types.ts';
import { succeeded } from '../../common/run-model/operations.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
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
  const foreign = after.broken.filter(({ module }) => module !== 'orders');
  const figures = { touchedBefore: n, touchedAfter: after.broken.length };
  const baseline = text(
    `In the shared schema, adding a currency to prices broke queries in ${n} of ${all} operations, across ${modules.length} of 5 modules (${modules.join(', ')})`,
    `价格加上了货币。在同一个 schema 里，${all} 个操作中有 ${n} 个的语句失效，涉及 5 个模块中的 ${modules.length} 个（${modules.join('、')}）`,
  );
  if (foreign.length > 0) {
    const who = unique(foreign.map(({ process }) => process)).join(', ');
    const sentence = text(
      `${baseline.en}. After the split, the same change still broke queries outside the service that owns the table: ${who}.`,
      `${baseline['zh-cn']}；拆分之后，并不拥有价格的 ${who} 也有语句失效。`,
    );
    return violated('change-touches-others', sentence, { figures });
  }
  const waiting = after.behind.length;
  const sentence = text(
    `${baseline.en}. After the split, the same change broke only ${after.broken.length} of those operations, all in the orders service. Another ${waiting} failed while the price API was broken, but needed no code changes.`,
    `${baseline['zh-cn']}；拆分之后只有 ${after.broken.length} 个，全在 orders 里。另有 ${waiting} 个只是要等价格接口恢复，代码不用改。`,
  );
  return { ...passed('change-contained', sentence), figures };
}

/** Checks that a schema change made after the second split breaks only the price service's queries. */
export function checkSecondImpact(events: readonly HistoryEvent[]): CheckResult {
  const touched = impactOf(events, 0, operations);
  if (!touched || touched.broken.length === 0) return nothingChanged;
  const { broken, behind } = touched;
  const who = unique(broken.map(({ process }) => process));
  const figures = { touchedAgain: broken.length };
  if (who.some((name) => name !== 'price')) {
    const sentence = text(
      `Adding a currency to prices broke queries in the following services: ${who.join(', ')}. Only the price service should read the price table.`,
      `价格加上了货币，${who.join('、')} 的语句随之失效：读这张表的不只是 price。`,
    );
    return violated('change-touches-others', sentence, { figures });
  }
  const sentence = text(
    `Adding a currency to prices broke queries only in the price service (${broken.length} of ${operations.length} operations). Another ${behind.length} will work again as soon as that service is fixed.`,
    `价格加上了货币：${operations.length} 个操作中只有 ${broken.length} 个的语句失效，就在 price 里。另有 ${behind.length} 个只是要等它恢复。`,
  );
  return { ...passed('change-contained', sentence), figures };
}

const nothingChanged: CheckResult = inconclusive(
  'change-not-seen',
  text('The history does not show which operations the schema change affected.', '看不出这次改动波及了什么。'),
);

function unique(names: readonly string[]): string[] {
  return [...new Set(names)];
}
