/** Explains calls that reached their callee in a harmful order. */
import { text } from '../../../common/text/text.ts';
import type { RecordedDelivery, RecordedStep } from '../../run/record/recorded-run.ts';
import { type Cause, type Citation, cite } from '../citations.ts';
import { accumulates, alike, hasSameArguments, hasSameResult, usesTargetOf } from '../writes.ts';
import { citeCall, describeCallResult } from './call-citations.ts';
import { changesBetween } from './call-keys.ts';
import { type Calls, calleeOf, statusOf, withCallers } from './calls.ts';
import { compensationOf, mayUndo } from './reactions.ts';

/** Recognizes a step that took effect after its caller had given up and compensated it. */
export function overtakenStep(calls: Calls): Cause | undefined {
  for (const late of calls.effective.filter(({ call }) => calls.hasFailed(call))) {
    const undo = compensationOf(calls, late.call);
    const early = undo && calls.deliveryOf(undo);
    if (early && early.invoke.time < calls.visibleAt(late)) return overtaking(calls, late, early, 'lateStep');
  }
  return undefined;
}

const startOf = ({ attempt, issuedAt }: RecordedStep): number => attempt?.invoke.time ?? issuedAt;

/** Recognizes a delayed call that another request's call overtook. */
export function reorderedCalls(calls: Calls): Cause | undefined {
  for (const late of calls.effective.filter(({ call }) => calls.mayBeChecked(call))) {
    const written = calls.writesIn(late);
    for (const early of calls.run.deliveries) {
      const { call } = early;
      if (startOf(call) <= startOf(late.call) || early.invoke.time > calls.visibleAt(late)) continue;
      const sharesData = written.some((write) => calls.stepsIn(early).some((step) => usesTargetOf(step, write)));
      if (!calls.effectOf(call)) {
        const usuallyChanges = alike(call, calls.normal.effects).length > 0;
        if (mayUndo(call, late.call) && sharesData && usuallyChanges && !calls.hasFailed(call))
          return overtaking(calls, late, early, 'lateStep');
      } else if (alike(call, [late.call]).length > 0 && !calls.run.violation?.calls && !written.some(accumulates)) {
        const changes = changesBetween(late.call, call);
        if (changes.length > 0 && !changes.some(({ isId }) => isId))
          return overtaking(calls, late, early, 'reorderedCalls');
      }
    }
  }
  return undefined;
}

function overtaking(
  calls: Calls,
  late: RecordedDelivery,
  early: RecordedDelivery,
  remedy: 'lateStep' | 'reorderedCalls',
): Cause {
  const callee = calleeOf(late.call);
  const [write] = calls.writesIn(late);
  const handled = calls.stepsIn(early).filter(({ command }) => command.statement.subjects.length > 0);
  const first = handled.find((step) => write && usesTargetOf(step, write)) ?? handled[0];
  const result = describeCallResult(calls, late.call);
  const caption = calls.hasFailed(late.call)
    ? text(`called ${callee} and ${result.en}`, `调用 ${callee}，${result['zh-cn']}`)
    : text(`called ${callee}, but the call was delayed`, `调用 ${callee}，但调用被延迟`);
  return {
    cited: [
      { role: 'fault', step: late.call, caption },
      ...cite({ overtaking: early.call, early: first, late: write }),
    ],
    blamed: remedy === 'lateStep' ? (first ?? early.call) : (write ?? late.call),
    remedy,
  };
}

/** Recognizes two requests that got the same response from a callee and both acted on it. `raced` is that call or its read. */
export function staleLookup(calls: Calls, raced: RecordedStep): Cause | undefined {
  for (const { call: write } of calls.effective.filter(({ call }) => calls.mayBeChecked(call)).reverse()) {
    for (const check of lookupsBefore(calls, write).filter((one) => withCallers(raced).includes(one))) {
      const missed = calls.effective.find(
        (one) =>
          one.call.parent !== write.parent &&
          calls.visibleAt(one) > check.issuedAt &&
          lookupsBefore(calls, one.call).some((same) => hasSameArguments(same, check) && hasSameResult(same, check)),
      )?.call;
      if (!missed) continue;
      const callee = calleeOf(check);
      const isAbsent =
        statusOf(check) === 404 ||
        /^(null|\{\}|\[\])?$|^\{[^{]*:\s*\[\]|"data":\s*null/.test(
          calls.deliveryOf(check)?.response?.body.trim() ?? '',
        );
      const cited: Citation[] = [
        {
          role: 'check',
          step: check,
          caption: isAbsent
            ? text(`found nothing at ${callee}`, `查询 ${callee}，没有找到记录`)
            : text(`read from ${callee}`, `查询 ${callee}`),
        },
        {
          role: 'missed',
          step: missed,
          caption: text('made a call whose effect the lookup did not see', '发出了调用，上面的查询没有看到它的结果'),
        },
        citeCall(calls, write),
      ];
      return { cited, blamed: isAbsent ? write : check, remedy: isAbsent ? 'lookUpThenCreate' : 'staleLookup' };
    }
  }
  return undefined;
}

function lookupsBefore(calls: Calls, write: RecordedStep): RecordedStep[] {
  return calls.all.filter(
    (one) =>
      one.parent === write.parent &&
      one.issuedAt < write.issuedAt &&
      calleeOf(one) === calleeOf(write) &&
      alike(write, [one]).length === 0,
  );
}
