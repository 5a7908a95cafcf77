/** Explains why a saga was neither completed nor compensated. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import type { MissingCall } from '../../../common/protocol/run-summary.ts';
import { endOf, succeeded } from '../../../common/run-model/operations.ts';
import { crashDuring } from '../../../common/run-model/run-queries.ts';
import { sqlOf } from '../../../common/run-model/sql-commands.ts';
import { counted, text } from '../../../common/text/text.ts';
import {
  disruptionOf,
  isPlaced,
  type Order,
  pauseDuring,
  recoveryAfter,
} from '../../../course/workloads/orders/summary/order-run.ts';
import {
  callsOf,
  charge,
  effectOf,
  failureOf,
  nameOf,
  open,
  type SagaOrder,
  type SagaRule,
  type SagaRun,
  type SagaStep,
  steps,
} from './saga-run.ts';

/** Returns the costliest step that is still in effect for an order that was not approved. */
const strandedStep = ({ done }: Order): SagaStep => steps.find(({ database }) => done.includes(database)) ?? open;

function missingCompensation(order: SagaOrder, after: HistoryEvent): MissingCall[] {
  const step = strandedStep(order);
  const [name] = step.compensations;
  const { process, service } = callsOf(order, step.name)[0]?.invoke ?? {};
  const call = step === charge ? `${name} ${order.price}` : name;
  const label = callsOf(order, name).length > 0 ? text(`retry of ${call}`, `重试 ${call}`) : text(call, call);
  return process && service ? [{ from: process, to: service, label, after: after.index }] : [];
}

const forgottenAfterCrash: SagaRule = (run, order) => {
  const { crash } = order;
  const recovery = crash && recoveryAfter(run, crash.time);
  const last = order.calls.at(-1);
  if (!crash || !recovery?.completion || !last || last.invoke.parent !== order.request.invoke.op) return undefined;
  const usedLog = run.model.childrenOf(order.request).some(sqlOf);
  const log = usedLog
    ? text('After the restart,', '重启后，')
    : text('It had written no saga log, so after the restart,', '它没有写 Saga 日志，所以重启后，');
  const advice = text(
    'Store each saga in a log before its first step, so that `recover` can finish or compensate it.',
    '请在第一个步骤之前把 Saga 写入日志，让 `recover` 能够完成或补偿它。',
  );
  return {
    advice: usedLog ? undefined : advice,
    reason: text(
      `The coordinator crashed after calling \`${nameOf(last)}\`. ${log.en} recovery neither finished ${order.id} nor compensated it.`,
      `协调者调用 \`${nameOf(last)}\` 之后宕机。${log['zh-cn']}恢复流程既没有完成 ${order.id}，也没有补偿它。`,
    ),
    decisive: crash,
    evidence: [last, effectOf(run, order, open, 'done'), effectOf(run, order, strandedStep(order), 'done'), recovery],
    missing: missingCompensation(order, recovery.completion),
  };
};

const abandonedCompensation: SagaRule = (run, order) => {
  const step = strandedStep(order);
  const attempts = callsOf(order, step.compensations[0]);
  const last = attempts.at(-1);
  if (!last?.completion || attempts.some(succeeded) || order.crash || crashDuring(run.model, last)) return undefined;
  const failure = failureOf(last);
  const sentence = text(
    `The compensation, \`${nameOf(last)}\`, ${failure.en}. The coordinator gave up after ${counted(attempts.length, 'attempt')} instead of retrying until it succeeded.`,
    `补偿操作 \`${nameOf(last)}\` ${failure['zh-cn']}，协调者尝试 ${attempts.length} 次就放弃了，没有重试到成功为止。`,
  );
  return {
    reason: [order.refusal, sentence],
    advice: text('Retry a compensation until it succeeds.', '补偿操作要一直重试到成功为止。'),
    culprit: last,
    decisive: last.completion,
    evidence: [effectOf(run, order, step, 'done'), last, disruptionOf(run, last)],
    missing: missingCompensation(order, last.completion),
  };
};

const unacknowledgedStep: SagaRule = (run, order) => {
  const step = strandedStep(order);
  const attempts = callsOf(order, step.name);
  const call = attempts.find((attempt) => run.model.childrenOf(attempt).some(succeeded));
  const handler = call && run.model.childrenOf(call)[0];
  const effect = effectOf(run, order, step, 'done');
  if (!call?.completion || !handler || !effect || attempts.some(succeeded)) return undefined;
  if (callsOf(order, ...step.compensations).length > 0 || order.crash) return undefined;
  // A coordinator that went on to another step did not treat this one as failed.
  if (nameOf(callsOf(order, 'approve', ...steps.map(({ name }) => name)).at(-1) ?? call) !== step.name)
    return undefined;
  const failure = failureOf(call);
  const [name, undone] =
    step === charge
      ? [text('charge', '扣款'), text('refunded', '退款')]
      : [text(`\`${step.name}\` step`, `\`${step.name}\` 步骤`), text('compensated', '补偿')];
  const reaction =
    order.said?.word === 'refused' ? text('assumed it had failed', '以为它没有生效') : text('gave up', '就此放弃');
  const isLate = (effect.since ?? 0) > endOf(call);
  const result = isLate
    ? text('was only delayed, and committed later', '只是被延迟，随后仍然提交了')
    : text('committed anyway', '其实提交了');
  return {
    reason: text(
      `The ${name.en} ${failure.en}, so the coordinator ${reaction.en} and never ${undone.en} it. The ${name.en} ${result.en}.`,
      `${name['zh-cn']}${failure['zh-cn']}，协调者${reaction['zh-cn']}，没有${undone['zh-cn']}。但该操作${result['zh-cn']}。`,
    ),
    advice: text(
      'Retry a call until it gets a response, or compensate for it as if it had succeeded.',
      '没有响应的调用要重试到有响应为止，或者当作已成功来补偿。',
    ),
    culprit: attempts.at(-1),
    decisive: effect,
    evidence: [
      callsOf(order, open.name)[0],
      call,
      pauseDuring(run, handler) ?? disruptionOf(run, call),
      call.completion,
      callsOf(order, ...open.compensations)[0],
      effectOf(run, order, open, 'compensated'),
    ],
    missing: missingCompensation(order, order.calls.at(-1)?.completion ?? call.completion),
  };
};

const neverCompensated: SagaRule = (run, order) => {
  const step = strandedStep(order);
  const [compensation] = step.compensations;
  const [refusal, effect] = [order.refusal, effectOf(run, order, step, 'done')];
  if (!refusal || !effect || callsOf(order, compensation).length > 0) return undefined;
  const sentence = text(
    `The \`${step.name}\` step had committed in its own database, and the coordinator never sent its compensation, \`${compensation}\`.`,
    `\`${step.name}\` 已在自己的数据库中提交，协调者却没有调用它的补偿操作 \`${compensation}\`。`,
  );
  const advice = text(
    'When a step is refused, compensate every earlier step, in reverse order.',
    '某个步骤被拒绝时，请按相反的顺序补偿之前的每个步骤。',
  );
  return {
    reason: [refusal, sentence],
    advice: order.crash ? undefined : advice,
    decisive: effect,
    evidence: [callsOf(order, step.name)[0], order.request.completion],
    missing: missingCompensation(order, refusal.response),
  };
};

const ignoredRefusal: SagaRule = (run, order) => {
  const { refusal } = order;
  if (!refusal || order.said?.word !== 'done') return undefined;
  const sentence = text('The coordinator reported the order as approved anyway.', '协调者却仍然报告订单已确认。');
  return {
    reason: [refusal, sentence],
    decisive: order.said.by.completion,
    evidence: [effectOf(run, order, open, 'compensated')],
  };
};

/** Returns the rules that can explain an order's failure, most specific first. */
export function failureRules({ verdict }: SagaRun, order: Order): SagaRule[] {
  const needsCompensation = !isPlaced(order) && (verdict.name === 'half-done' || verdict.name === 'left-open');
  return needsCompensation
    ? [forgottenAfterCrash, abandonedCompensation, unacknowledgedStep, neverCompensated]
    : [ignoredRefusal];
}
