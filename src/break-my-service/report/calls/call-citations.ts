/** Cites a call with what became of it, and the callee's command that shows this. */
import { type Text, text } from '../../../common/text/text.ts';
import type { RecordedDelivery, RecordedStep } from '../../run/record/recorded-run.ts';
import { type Citation, cite } from '../citations.ts';
import { type Calls, calleeOf, statusOf } from './calls.ts';

/** Describes what the caller saw. */
export function describeCallResult(calls: Calls, call: RecordedStep): Text {
  const status = statusOf(call);
  if (calls.hasTimedOut(call) && status !== 504) return text('timed out', '等待超时');
  if (status && status < 400 && calls.hasFailed(call))
    return text(`got ${status} with an unusual body`, `收到 ${status}（响应内容与平时不同）`);
  return status ? text(`got ${status}`, `收到 ${status}`) : text('got no response', '没有收到响应');
}

export function citeCall(calls: Calls, step: RecordedStep): Citation {
  const callee = calleeOf(step);
  if (!step.invoke || !calls.all.includes(step)) {
    const caption = text(
      `never made this call to ${callee}, which follows in a run without faults`,
      `没有向 ${callee} 发出这次调用（取自无故障的运行）`,
    );
    return { role: 'missing', step, caption };
  }
  const { en, 'zh-cn': zh } = describeCallResult(calls, step);
  if (!calls.effectOf(step)) {
    const fate = calls.deliveryOf(step) ? text('changed nothing', '没有生效') : text('never arrived', '没有送达');
    return {
      role: 'failed',
      step,
      caption: text(`called ${callee} and ${en}; the call ${fate.en}`, `调用 ${callee}，${zh}，调用${fate['zh-cn']}`),
    };
  }
  const caption = calls.hasFailed(step)
    ? text(`called ${callee} and ${en}, but the call took effect`, `调用 ${callee}，${zh}，但调用实际生效了`)
    : text(`called ${callee}, and the call took effect`, `调用 ${callee}，调用已经生效`);
  return { role: 'applied', step, caption };
}

/** Cites a write, or a call with the write that it caused. */
export function citeEffect(
  calls: Calls,
  step: RecordedStep,
  delivery: RecordedDelivery | undefined = calls.effectOf(step),
): Citation[] {
  return step.command.call
    ? [citeCall(calls, step), ...cite({ applied: calls.writesIn(delivery)[0] })]
    : cite({ applied: step });
}
