/** Explains how the account service mishandled a Try, Confirm or Cancel. */

import { endOf, succeeded } from '../../../common/run-model/operations.ts';
import { formatTimes } from '../../../common/text/formatting.ts';
import { text } from '../../../common/text/text.ts';
import { disruptionOf, isPaid } from '../../../course/workloads/orders/summary/order-run.ts';
import { resultField } from '../../../engine/checkers/core/contract.ts';
import { quote } from '../../../engine/diagnosis/phrases.ts';
import { explainRepeat, raceEvidence, requestsOf, type TccRule } from './tcc-run.ts';

const appliedTwice =
  (phase: string): TccRule =>
  (run, order) => {
    const [first, second] = requestsOf(order, phase).filter(({ effect }) => effect);
    if (!first || !second) return undefined;
    const flaw = text(
      `The account service's ${phase} is not idempotent, so it moved the money again.`,
      `账户服务的 ${phase} 不是幂等的，于是又划了一次款。`,
    );
    return { reason: [explainRepeat(run, order, first, second), flaw], decisive: second.effect };
  };

const emptyRollback: TccRule = (run, order) => {
  const cancel = requestsOf(order, 'Cancel').find(({ effect }) => effect);
  const attempts = requestsOf(order, 'Try');
  const released = cancel?.effect;
  if (!cancel || !released || attempts.some(({ effect }) => effect && effect.index < released.index)) return undefined;
  const [attempt] = attempts;
  const wasRefused = attempt && resultField(attempt.call, 'state') === 'refused';
  const trigger = wasRefused
    ? text(
        `The Try for ${order.id} was refused, so its Cancel had nothing to release`,
        `${order.id} 的 Try 被拒绝，它的 Cancel 本来无钱可退`,
      )
    : text('Cancel arrived before Try had reserved anything', 'Try 还没有预留，Cancel 就先到了');
  const flaw = text(
    `${trigger.en} (an empty rollback). The account service released the money anyway.`,
    `${trigger['zh-cn']}（空回滚），账户服务却照样释放了这笔钱。`,
  );
  const risk = text(
    `${order.buyer} could spend it until the delayed Try ran.`,
    `在迟到的 Try 执行之前，${order.buyer} 可以花掉它。`,
  );
  const evidence = attempt ? [...raceEvidence(run, attempt, cancel), attempt.effect] : [cancel.call.invoke];
  return { reason: [flaw, attempt?.effect && risk], decisive: released, evidence };
};

const reservedDespiteCancel: TccRule = (run, order) => {
  const attempt = requestsOf(order, 'Try').find(({ effect }) => effect);
  const cancels = requestsOf(order, 'Cancel');
  const cancel = cancels.findLast(succeeded);
  if (!attempt || !cancel || cancels.some(({ effect }) => effect) || endOf(attempt) < cancel.invoke.time)
    return undefined;
  const { record } = cancel;
  const wasDeleted =
    record?.value &&
    run.model
      .statesOf(record.key)
      .some(({ service, value, index }) => service === record.service && value === null && index > record.index);
  if (wasDeleted || !succeeded(attempt)) return undefined;
  const flaw = record?.value
    ? text("The Try ignored Cancel's tombstone and", 'Try 无视 Cancel 留下的墓碑，')
    : text('Cancel left no tombstone, so the Try still', 'Cancel 没有留下墓碑，所以 Try ');
  const reason =
    (attempt.effect?.since ?? 0) > endOf(cancel)
      ? text(
          `A delayed Try ran after its Cancel. ${flaw.en} reserved the money, and no further Cancel will release it (suspension).`,
          `迟到的 Try 在 Cancel 之后才执行。${flaw['zh-cn']}照样预留了钱，之后不会再有 Cancel 来释放（悬挂）。`,
        )
      : text(
          'Cancel arrived while the Try was still running, and reported success without releasing anything. The Try committed its reservation, and no further Cancel will release it.',
          'Cancel 到达时 Try 还在执行，它什么都没释放就返回了成功。Try 提交了预留，之后不会再有 Cancel 来释放。',
        );
  return { reason, decisive: attempt.effect, evidence: raceEvidence(run, attempt, cancel) };
};

const incompleteCancel: TccRule = (_, order) => {
  const cancel = requestsOf(order, 'Cancel').find(succeeded);
  const reason = text(
    `The account service acknowledged the Cancel, but money that the Try for ${order.id} reserved was never released.`,
    `账户服务返回 Cancel 成功，但 ${order.id} 的 Try 预留的钱没有全部释放。`,
  );
  return cancel && { reason, decisive: cancel.call.completion, evidence: [requestsOf(order, 'Try')[0]?.effect] };
};

const keepsFailing =
  (phase: string): TccRule =>
  (_, order) => {
    const requests = requestsOf(order, phase);
    const attempts = requestsOf(order, 'Try');
    const [first] = requests;
    if (!first || !requests.every(({ call }) => !succeeded(call))) return undefined;
    const error = quote(requests.findLast(({ completion }) => completion?.error)?.completion?.error ?? '?', 120);
    const nothing = text(`The Try for ${order.id} reserved nothing.`, `${order.id} 的 Try 没有预留任何钱。`);
    const sentence = text(
      `The account service's ${phase} failed ${formatTimes(requests.length)} with ${error}. In TCC, ${phase} must eventually succeed, because the coordinator cannot change its decision.`,
      `账户服务的 ${phase} 失败了 ${requests.length} 次，报错 ${error}。TCC 要求 ${phase} 最终必须成功，因为协调者不能更改决定。`,
    );
    return {
      reason: attempts.some(({ effect }) => effect) ? [sentence] : [nothing, sentence],
      decisive: first.call.completion,
      evidence: [attempts[0]?.call.completion, first.call, order.request.completion],
    };
  };

const recordedWithoutPaying: TccRule = (run, order) => {
  const confirms = requestsOf(order, 'Confirm');
  const [first, retry] = [confirms.find(({ record }) => record), confirms.find(succeeded)];
  if (!first || !retry || succeeded(first) || isPaid(order)) return undefined;
  return {
    reason: text(
      'Confirm was interrupted after it committed its branch record, but before it committed the payment. The retry then reported success without paying. The two writes need one transaction.',
      'Confirm 提交了分支记录，还没提交付款就被中断。随后的重试没有付款就返回了成功。这两次写入必须放在同一个事务里。',
    ),
    decisive: retry.call.completion,
    evidence: [first.call, first.record, disruptionOf(run, first.call), retry.call],
  };
};

const refusedTry: TccRule = (_, order) => {
  const attempt = requestsOf(order, 'Try').find((one) => resultField(one, 'state') === 'refused');
  const reason = text(
    'The account service refused the Try, so the coordinator rolled back the order.',
    '账户服务拒绝了 Try，协调者只好取消订单。',
  );
  return attempt && { reason, decisive: attempt.call.completion, evidence: [order.request.completion] };
};

/** The rules that can explain each verdict, most specific first. */
export const failureRules: Readonly<Record<string, readonly TccRule[]>> = {
  'half-done': [keepsFailing('Confirm'), recordedWithoutPaying],
  'duplicate-effect': [appliedTwice('Confirm')],
  'reservation-overdrawn': [emptyRollback, appliedTwice('Cancel'), appliedTwice('Confirm')],
  'left-open': [
    appliedTwice('Try'),
    reservedDespiteCancel,
    keepsFailing('Cancel'),
    keepsFailing('Confirm'),
    incompleteCancel,
  ],
  'needless-refusal': [refusedTry],
};
