/** Explains a run in which the second fault stopped the work that was meant to repair the first. */
import { text } from '../../../common/text/text.ts';
import { type Cause, cite } from '../citations.ts';
import { sharesStore } from '../writes.ts';
import { citeCall, citeEffect } from './call-citations.ts';
import { type Calls, isSameFlow, withCallers } from './calls.ts';
import { equivalents, isUsual, reactionsTo } from './reactions.ts';

const caption = text('sent this compensation, which never took effect', '发出了这次补偿，但补偿始终没有生效');

export function lostCompensation(calls: Calls): Cause | undefined {
  const { effects, writes, run } = calls;
  const [first, second] = run.injected;
  if (!first || !second || second.fault.fault === 'pause') return undefined;
  const { transaction } = second.step.command;
  const inTransaction = writes.all.filter((one) => transaction && one.transaction === transaction);
  const lost = [...withCallers(second.step).reverse(), ...writes.likeliest(inTransaction)].find(
    (one) => one.command.statement.role === 'write' && !one.command.amqp?.delivery && !isUsual(calls, one),
  );
  if (!lost || equivalents(lost, effects).length > 0) return undefined;
  const earlier = effects.filter((one) => isSameFlow(one, lost) && one.issuedAt < lost.issuedAt && isUsual(calls, one));
  const applied = earlier.findLast((one) => sharesStore(one, lost)) ?? earlier.at(-1);
  const [continued] = reactionsTo(calls, lost).filter((one) => calls.mayBeChecked(one));
  const failed =
    lost.command.call && lost.invoke ? citeCall(calls, lost) : ({ role: 'failed', step: lost, caption } as const);
  return {
    cited: [...(applied ? citeEffect(calls, applied) : []), failed, ...cite({ continued })],
    blamed: lost,
    remedy: 'lostCompensation',
  };
}
