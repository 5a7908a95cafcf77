/** Lets the facts of an outline name the cause, if they concern a write that the violated invariant can depend on. */
import type { Outline } from '../../common/protocol/outline.ts';
import { joinSentences, text } from '../../common/text/text.ts';
import type { RecordedStep } from '../run/record/recorded-run.ts';
import { activityOf, isSql } from '../run/record/steps.ts';
import { citeCall } from './calls/call-citations.ts';
import { type Calls, isSameFlow, withCallers } from './calls/calls.ts';
import { isUsual, reactionsTo, reportedSuccess, resendsOf } from './calls/reactions.ts';
import { type Cause, type Citation, cite } from './citations.ts';
import { wholeOutlines } from './outlines.ts';
import { type Remedy, remedies } from './remedies.ts';
import { alike, sentAt } from './writes.ts';

/** @param other the cause without regard to the facts */
export function withFacts(calls: Calls, other: Cause): Cause {
  const { writes } = calls;
  const checked = writes.applied.filter((write) => isSql(write) && calls.mayBeChecked(write));
  const latestFirst = writes.likeliest(checked).sort((a, b) => sentAt(b) - sentAt(a));
  const outlineOf = wholeOutlines(calls);
  for (const write of other.warning ? [] : latestFirst) {
    const outline = outlineOf(write);
    if (outline.facts.length === 0) continue;
    const cause = commitAfterFailure(calls, outline, write, other) ?? outsideTransaction(calls, outline, write, other);
    if (cause) return cause;
  }
  const isExplained = other.warning ?? (calls.run.isDisrupted && other.remedy);
  return (!isExplained && ignoredFailure(calls, outlineOf)) || other;
}

const stepAt = ({ run }: Calls, { steps }: Outline, position: number): RecordedStep | undefined =>
  run.steps.find(({ invoke }) => invoke && invoke.op === steps[position]?.op);

/** Recognizes a request that reported success although an error had rolled back its write. */
function ignoredFailure(calls: Calls, outlineOf: (step: RecordedStep) => Outline): Cause | undefined {
  const { writes } = calls;
  for (const lost of writes.all.filter((one) => one.transaction && reportedSuccess(one) && calls.mayBeChecked(one))) {
    if (writes.isApplied(lost) || alike(lost, writes.applied).some(({ parent }) => parent === lost.parent)) continue;
    const outline = outlineOf(lost);
    const { transaction = -1 } = outline.steps.find(({ op }) => op === lost.invoke?.op) ?? {};
    const at = outline.steps.findIndex((one) => one.transaction === transaction && one.outcome === 'fail');
    const failed = outline.transactions[transaction]?.outcome === 'rolled-back' && stepAt(calls, outline, at);
    if (failed && failed !== lost) return { cited: cite({ lost, failed }), blamed: failed, remedy: 'ignoredError' };
  }
  return undefined;
}

function commitAfterFailure(calls: Calls, outline: Outline, write: RecordedStep, other: Cause): Cause | undefined {
  const { injected, isDisrupted, violation } = calls.run;
  const { steps, facts } = outline;
  const transaction = steps.find(({ op }) => op === write.invoke?.op)?.transaction;
  const fact = facts.find(
    ({ name, step }) => name === 'commit-after-failure' && steps[step]?.transaction === transaction,
  );
  const failed = fact && stepAt(calls, outline, fact.other);
  if (!failed || !isUsual(calls, write)) return undefined;
  if (isDisrupted ? !injected.some(({ step }) => withCallers(step).includes(failed)) : other.remedy) return undefined;
  // A transaction that records the failure, or leaves the work to a worker, commits on purpose.
  if (reactionsTo(calls, failed).some((one) => calls.mayBeChecked(one))) return undefined;
  if (resendsOf(calls, failed).some((one) => one.parent !== failed.parent && !activityOf(one))) return undefined;
  // A rollback would not agree with a call that took effect and that the invariant counts.
  if (violation?.query && calls.effectOf(failed) && calls.mayBeChecked(failed)) return undefined;
  const cited = [
    ...cite({ applied: write }),
    ...(failed.command.call ? [citeCall(calls, failed)] : cite({ failed })),
    ...cite({ committed: stepAt(calls, outline, fact.step) }),
  ];
  return {
    cited: cited.sort((a, b) => a.step.issuedAt - b.step.issuedAt),
    blamed: failed,
    remedy: 'commitAfterFailure',
  };
}

const emptyCaption = text('ended that transaction, which stayed empty', '结束了该事务，事务中没有任何语句');

function outsideTransaction(calls: Calls, outline: Outline, write: RecordedStep, other: Cause): Cause | undefined {
  const { steps, facts, transactions } = outline;
  const fact = facts.find(
    ({ name, step }) => name === 'write-outside-transaction' && steps[step]?.op === write.invoke?.op,
  );
  const open = fact && steps[fact.step]?.during;
  if (open === undefined || other.remedy === 'pendingRecord') return undefined;
  const inside = steps.flatMap((one, at) => (one.transaction === open && stepAt(calls, outline, at)) || []);
  const isEmpty = inside.every(({ command }) =>
    ['begin', 'commit', 'rollback', 'setup'].includes(command.statement.role),
  );
  // A session that only reads can end with a rollback, and a record that precedes a call must outlive one.
  const isUndone =
    !inside.some((one) => calls.writes.applied.includes(one)) &&
    calls.normal.writes.applied.some((one) => one.transaction && isSameFlow(one, write)) &&
    !calls.effective.some(({ call }) => call.parent === write.parent && call.issuedAt > write.issuedAt);
  if (!isEmpty && !isUndone) return undefined;
  const outcome = transactions[open]?.outcome;
  const end = outcome === 'open' ? undefined : inside.at(-1);
  const cited: Citation[] = [
    ...other.cited.filter(({ role, step }) => ['check', 'missed'].includes(role) && step !== write),
    ...cite({ outside: write }),
    ...cite({ ended: end }).map((one) => (isEmpty ? { ...one, caption: emptyCaption } : one)),
  ];
  const cause = { cited, blamed: write, remedy: 'outsideTransaction' } as const;
  // If nothing was rolled back, the transaction alone would not have prevented a race or a repeat.
  if (outcome !== 'committed' || other.remedy === 'oneTransaction' || other.remedy === 'shortLock') return cause;
  const { advice = other.advice }: Remedy = other.remedy && !other.advice ? remedies[other.remedy] : {};
  return { ...cause, advice: advice && joinSentences([remedies.outsideTransaction.advice, advice]) };
}
