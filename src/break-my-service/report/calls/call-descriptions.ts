/** Describes how a caller reacted to a failed call, and what became of the call. */
import { isPause } from '../../../common/protocol/app/cases.ts';
import { formatList } from '../../../common/text/formatting.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { RecordedStep } from '../../run/record/recorded-run.ts';
import { alike } from '../writes.ts';
import { describeCallResult } from './call-citations.ts';
import { changesBetween } from './call-keys.ts';
import { type Calls, statusOf } from './calls.ts';

const maxListed = 4;

/** @param ending how the caller's request ended, such as 'returned 500' */
export function describeFailedCall(calls: Calls, call: RecordedStep, ending?: Text): Text {
  const who = call.invoke?.process;
  const { label } = call.command.statement;
  const later = calls.run.steps.filter(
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
  const sent = text(`sent ${list(' again').en}`, `发送了 ${list('（重发）')['zh-cn'].replace('） ', '）')}`);
  const actions = [labels.length > 0 ? sent : [], ending ?? []].flat();
  const en = actions.map((action) => action.en).join(labels.length > 1 ? ', and ' : ' and ');
  const zh = actions.map((action) => action['zh-cn']).join('，');
  const result = describeCallResult(calls, call);
  // The description of the fault comes first. It names the call, and says what the caller got unless that was a
  // timeout or a gateway's status.
  const [only, ...others] = calls.run.injected;
  const fault = only?.step === call && others.length === 0 ? only.fault.fault : undefined;
  const isNamed = fault !== undefined && !isPause(fault);
  const isImplied =
    isNamed && (fault === 'unavailable' || fault === 'bad-gateway' || !(statusOf(call) || calls.hasTimedOut(call)));
  if (isImplied && actions.length > 0) return text(`${who} then ${en}.`, `${who} 随后${zh}。`);
  const saw = isNamed ? result : text(`${result.en} on ${label}`, `调用 ${label} 时${result['zh-cn']}`);
  return text(`${who} ${saw.en}${en && `, then ${en}`}.`, `${who} ${saw['zh-cn']}${zh && `，随后${zh}`}。`);
}

/** Describes the deliveries that the caller knows nothing about. */
export function describeArrivals(calls: Calls): Text[] {
  const { injected, deliveries } = calls.run;
  return injected.flatMap(({ fault: { fault }, step }) => {
    const delivery = deliveries.findLast(({ call }) => call === step);
    if (!delivery || !(fault === 'duplicate' || (fault === 'late-request' && calls.hasTimedOut(step)))) return [];
    const { label } = step.command.statement;
    const { en, 'zh-cn': zh } = calls.effective.includes(delivery)
      ? text('took effect', '生效了')
      : text('changed nothing', '没有生效');
    return fault === 'duplicate'
      ? text(`The second copy of ${label} ${en}.`, `重复的 ${label} ${zh}。`)
      : text(`When the delayed ${label} arrived, it ${en}.`, `延迟的 ${label} 到达后${zh}。`);
  });
}
