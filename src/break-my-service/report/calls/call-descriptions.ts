/** Describes how a caller reacted to a failed call, and what became of the call. */
import { type Text, text } from '../../../common/text/text.ts';
import { formatList } from '../../../engine/checkers/core/message-formatting.ts';
import type { Execution } from '../../run/trace.ts';
import { alike } from '../writes.ts';
import { describeCallResult } from './call-citations.ts';
import { changesBetween } from './call-keys.ts';
import { type Calls, calleeOf } from './calls.ts';

const maxListed = 4;

/** Returns a sentence without its period. */
export function describeFailedCall(calls: Calls, call: Execution): Text {
  const who = call.invoke?.process;
  const { label } = call.command.statement;
  const result = describeCallResult(calls, call);
  const later = calls.run.stage.trace.steps.filter(
    (step) =>
      step.parent === call.parent &&
      step.issuedAt > call.issuedAt &&
      (calls.all.includes(step) ||
        calls.effects.includes(step) ||
        (step.command.transaction && step.command.statement.role === 'rollback')),
  );
  const resends = alike(call, later).filter((one) => changesBetween(call, one).every(({ isId }) => isId));
  const isResent = resends.length > 0 && alike(call, calls.all).length > alike(call, calls.normal.all).length;
  const labels = [...new Set(later.map(({ command }) => command.statement.label))].slice(0, maxListed);
  const list = (again: string): Text =>
    formatList(labels.map((one) => (isResent && one === label ? one + again : one)));
  const next =
    labels.length > 0
      ? text(`, then sent ${list(' again').en}`, `，随后发送了 ${list('（重发）')['zh-cn'].replace('） ', '）')}`)
      : text('', '');
  return text(`${who} ${result.en} on ${label}${next.en}`, `${who} 调用 ${label} 时${result['zh-cn']}${next['zh-cn']}`);
}

/** Describes the deliveries that the caller knows nothing about. */
export function describeArrivals(calls: Calls): Text[] {
  const { injected, trace } = calls.run.stage;
  return injected.flatMap(({ fault: { fault }, step }) => {
    const delivery = trace.deliveries.findLast(({ call }) => call === step);
    if (!delivery || !(fault === 'duplicate' || (fault === 'late-request' && calls.hasTimedOut(step)))) return [];
    const [callee, { label }] = [calleeOf(step), step.command.statement];
    const { en, 'zh-cn': zh } = calls.effective.includes(delivery)
      ? text('took effect', '并且生效了')
      : text('changed nothing', '但没有生效');
    return fault === 'duplicate'
      ? text(`The second copy of ${label} reached ${callee} and ${en}.`, `重复的 ${label} 到达 ${callee}，${zh}。`)
      : text(`The delayed ${label} then reached ${callee} and ${en}.`, `之后，延迟的 ${label} 到达 ${callee}，${zh}。`);
  });
}
