/** What a change of one table has touched: whose statements Postgres does not understand any more. Those who only asked one of them wait for its answer. */
import { type CheckResult, inconclusive } from '../../checkers/core/check-result.ts';
import { childrenOf, type Operation, operationsOf } from '../../checkers/core/operations.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { monolithOperations, operations, type ServiceOperation } from './operations.ts';

interface Impact {
  /** A statement of theirs has to be rewritten. */
  readonly broken: readonly ServiceOperation[];
  /** They failed by the failure of another. */
  readonly behind: readonly ServiceOperation[];
}

/** The n-th change of the price, from 0; undefined: it was not made, or not all was tried after it. */
function impactOf(
  events: readonly HistoryEvent[],
  nth: number,
  doings: readonly ServiceOperation[],
): Impact | undefined {
  const all = operationsOf(events);
  const asked = [...all.values()].filter(({ invoke }) => invoke.parent === undefined);
  const changes = asked.filter(
    ({ invoke, completion }) => invoke.operation === 'addCurrency' && completion?.type === 'ok',
  );
  const since = changes[nth]?.invoke.time;
  if (since === undefined) return undefined;
  const tried = doings.map((doing): [ServiceOperation, Operation | undefined] => [
    doing,
    asked.find(
      ({ invoke }) => invoke.time > since && invoke.process === doing.process && invoke.operation === doing.operation,
    ),
  ]);
  if (tried.some(([, operation]) => operation?.completion === undefined)) return undefined;
  const isBroken = (operation: Operation | undefined): boolean =>
    operation !== undefined && childrenOf(all, operation.invoke.op).some(isNotUnderstood);
  return {
    broken: tried.filter(([, operation]) => isBroken(operation)).map(([doing]) => doing),
    behind: tried
      .filter(([, operation]) => operation?.completion?.type !== 'ok' && !isBroken(operation))
      .map(([doing]) => doing),
  };
}

/** Undefined column, or table: 42703, 42P01. */
function isNotUnderstood({ invoke, completion }: Operation): boolean {
  return (
    invoke.operation === 'postgres.query' &&
    completion?.type === 'fail' &&
    /does not exist/.test(completion.error ?? '')
  );
}

/** The change is made in the monolith, and again after the split: there it may touch nobody but who owns the price. */
export function checkImpact(events: readonly HistoryEvent[]): CheckResult {
  const before = impactOf(events, 0, monolithOperations);
  const after = impactOf(events, 1, operations);
  if (!before || !after || before.broken.length === 0 || after.broken.length === 0) return nothingChanged;
  const [n, all] = [before.broken.length, monolithOperations.length];
  const modules = named(before.broken.map(({ module }) => module));
  const foreign = after.broken.filter(({ module }) => module !== 'orders');
  const figures = { touchedBefore: n, touchedAfter: after.broken.length };
  const was = text(
    `A price got a currency. In one schema that broke the statements of ${n} of ${all} operations, in ${modules.length} of 5 modules (${modules.join(', ')})`,
    `价格加上了货币。在同一个 schema 里，${all} 个操作中有 ${n} 个的语句失效，涉及 5 个模块中的 ${modules.length} 个（${modules.join('、')}）`,
  );
  if (foreign.length > 0) {
    const who = named(foreign.map(({ process }) => process)).join(', ');
    const sentence = text(
      `${was.en}; and after the split it broke statements of ${who}, too, who do not own it.`,
      `${was['zh-cn']}；拆分之后，并不拥有价格的 ${who} 也有语句失效。`,
    );
    return { outcome: 'violated', name: 'change-touches-others', sentence, operations: [], figures };
  }
  const waiting = after.behind.length;
  return {
    outcome: 'holds',
    name: 'change-contained',
    sentence: text(
      `${was.en}; after the split, those of ${after.broken.length}, all of them in orders. ${waiting} more fail only until prices can be asked for again; their code stays.`,
      `${was['zh-cn']}；拆分之后只有 ${after.broken.length} 个，全在 orders 里。另有 ${waiting} 个只是要等价格接口恢复，代码不用改。`,
    ),
    operations: [],
    figures,
  };
}

/** After the second round it may touch nobody but the price. */
export function checkSecondImpact(events: readonly HistoryEvent[]): CheckResult {
  const touched = impactOf(events, 0, operations);
  if (!touched || touched.broken.length === 0) return nothingChanged;
  const { broken, behind } = touched;
  const who = named(broken.map(({ process }) => process));
  const figures = { touchedAgain: broken.length };
  if (who.some((name) => name !== 'price')) {
    const sentence = text(
      `A price got a currency, and that broke statements of ${who.join(', ')}: price is not the only one that reads its table.`,
      `价格加上了货币，${who.join('、')} 的语句随之失效：读这张表的不只是 price。`,
    );
    return { outcome: 'violated', name: 'change-touches-others', sentence, operations: [], figures };
  }
  return {
    outcome: 'holds',
    name: 'change-contained',
    sentence: text(
      `A price got a currency: the statements of ${broken.length} of ${operations.length} operations broke, in price alone. ${behind.length} more fail only until it answers again.`,
      `价格加上了货币：${operations.length} 个操作中只有 ${broken.length} 个的语句失效，就在 price 里。另有 ${behind.length} 个只是要等它恢复。`,
    ),
    operations: [],
    figures,
  };
}

const nothingChanged: CheckResult = inconclusive(
  'change-not-seen',
  text('Nothing shows what the change has touched.', '看不出这次改动波及了什么。'),
);

function named(names: readonly string[]): string[] {
  return [...new Set(names)];
}
