/** Derives an outline's structural facts. They say what happened, not that it was a mistake. */
import { commandRole } from '../commands/traits.ts';
import type { FactName, Outline, OutlineFact, OutlineStep } from '../protocol/outline.ts';
import type { Operation } from './model-types.ts';
import { sqlOf } from './sql-commands.ts';

type Structure = Pick<Outline, 'kind' | 'steps' | 'transactions'>;

/** @param operations those of the steps */
export function factsOf({ kind, steps, transactions }: Structure, operations: readonly Operation[]): OutlineFact[] {
  const sqlAt = (at: number): ReturnType<typeof sqlOf> => sqlOf(operations[at] as Operation);
  const writesRows = (at: number): boolean => steps[at]?.outcome !== 'fail' && !!sqlAt(at)?.writes.length;
  const members = Map.groupBy(steps.keys(), (at) => steps[at]?.transaction);
  const membersOf = (transaction: number | undefined): number[] =>
    transaction === undefined ? [] : (members.get(transaction) ?? []);
  const commits = (at: number): boolean => {
    const { transaction = -1 } = steps[at] as OutlineStep;
    const own = membersOf(transaction);
    return transactions[transaction]?.outcome === 'committed' && own.at(-1) === at && own.some(writesRows);
  };
  const failures = [...steps.entries()].filter(([, { outcome }]) => outcome === 'fail' || outcome === 'info');
  /** A retry or a rollback to a savepoint deals with a failure. */
  const staysFailed = (failed: OutlineStep, at: number, end: number): boolean =>
    !steps.some(
      ({ text, outcome }, later) =>
        at < later &&
        later < end &&
        outcome === 'ok' &&
        (text === failed.text || sqlAt(later)?.step === 'rollback-to-savepoint'),
    );
  const stores = ({ kind, operation }: OutlineStep, at: number): boolean =>
    writesRows(at) || commits(at) || (kind === 'command' && commandRole(operation) === 'write');

  return steps.flatMap((step, at) => {
    const around = membersOf(step.during);
    const isSent = step.kind === 'message' || step.kind === 'handoff';
    const isCovered = ({ transaction, during }: OutlineStep): boolean =>
      [transaction, during].includes(step.transaction);
    const others: Record<FactName, number | undefined | false> = {
      'write-outside-transaction': writesRows(at) && around[0],
      'commit-after-failure':
        commits(at) && failures.find(([i, one]) => isCovered(one) && staysFailed(one, i, at))?.[0],
      'sent-before-commit': isSent && around.some(writesRows) && around.at(-1),
      'acknowledged-before-write':
        kind === 'delivery' && step.kind === 'acknowledgment' && steps.findIndex((one, i) => i > at && stores(one, i)),
      'call-inside-transaction': step.kind === 'call' && around[0],
    };
    return Object.entries(others).flatMap(([name, other]) =>
      typeof other === 'number' && other >= 0 ? { name: name as FactName, step: at, other } : [],
    );
  });
}
