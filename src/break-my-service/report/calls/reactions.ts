/** Tells a caller's error handling from its usual work, by comparing it with a run without faults. */
import { sqlValues } from '../../../common/sql/values.ts';
import type { RecordedStep } from '../../run/record/recorded-run.ts';
import { isSql } from '../../run/record/steps.ts';
import { alike } from '../writes.ts';
import { changesBetween } from './call-keys.ts';
import { type Calls, calleeOf, isSameFlow } from './calls.ts';

/** Returns the values that a write stores and that can be states. IDs and times differ between runs. */
function statesOf(step: RecordedStep): string {
  const stored = isSql(step) ? [...sqlValues(step.command).stored] : [];
  return stored.filter(([column, value]) => !/(^|_)id$/.test(column) && /^(\D*|-?\d\d?)$/.test(value ?? '')).join();
}

/** Returns the steps that do the same as a step of any run. */
export const equivalents = (step: RecordedStep, steps: readonly RecordedStep[]): RecordedStep[] =>
  alike(step, steps).filter((one) => isSameFlow(one, step) && statesOf(one) === statesOf(step));

export const isUsual = ({ normal }: Calls, step: RecordedStep): boolean =>
  equivalents(step, normal.run.steps).length > 0;

export const reportedSuccess = ({ within, attempt }: RecordedStep): boolean => {
  const response = (within ?? attempt)?.response;
  return (response?.status ?? 500) < 400;
};

export const after = (step: RecordedStep, steps: readonly RecordedStep[]): RecordedStep[] =>
  steps.filter((one) => isSameFlow(one, step) && one.issuedAt > step.issuedAt);

/** Returns the later attempts at a call. */
export const resendsOf = (calls: Calls, call: RecordedStep): RecordedStep[] =>
  alike(call, after(call, calls.all)).filter((one) => changesBetween(call, one).length === 0);

/** Returns the effects that follow a step only in this run. */
export const reactionsTo = (calls: Calls, step: RecordedStep): RecordedStep[] =>
  after(step, calls.effects).filter((one) => !isUsual(calls, one));

/** Returns a later call to the same callee that only a failure leads to. */
export function compensationOf(calls: Calls, call: RecordedStep): RecordedStep | undefined {
  const failure = [call, ...after(call, calls.all)].find(
    (one) =>
      one.command.statement.role === 'write' &&
      calls.hasFailed(one) &&
      resendsOf(calls, one).every((again) => calls.hasFailed(again)),
  );
  // A scenario can compensate without a fault, for example after a declined payment.
  const followsFailure = (one: RecordedStep): boolean =>
    one.parent === failure?.parent &&
    one.issuedAt > failure.issuedAt &&
    one.attempt !== undefined &&
    !reportedSuccess(one);
  // One route can serve both directions, for example with a negative amount.
  const isReversal = (one: RecordedStep): boolean => {
    if (failure !== call || one.parent !== call.parent || alike(call, [one]).length === 0) return false;
    const changes = changesBetween(call, one);
    return changes.length > 0 && !changes.some(({ isId }) => isId) && equivalents(call, calls.normal.all).length === 1;
  };
  return after(call, calls.all).find((one) =>
    mayUndo(one, call) ? !isUsual(calls, one) || followsFailure(one) : isReversal(one),
  );
}

export const mayUndo = (one: RecordedStep, call: RecordedStep): boolean =>
  calleeOf(one) === calleeOf(call) && one.command.statement.role === 'write' && alike(call, [one]).length === 0;
