/** Explains why a saga was neither completed nor compensated. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import type { MissingCall } from '../../../common/protocol/run-summary.ts';
import { text } from '../../../common/protocol/text.ts';
import { childrenOf, succeeded } from '../../../common/run-model/operations.ts';
import {
  crashDuring,
  disruptionOf,
  endOf,
  isPlaced,
  type Order,
  pauseDuring,
  recoveryAfter,
} from '../../../course/workloads/orders/summary/order-run.ts';
import type { Rule } from '../../../course/workloads/orders/summary/order-summary.ts';
import { handlerOf, sqlOf } from '../../../course/workloads/summaries/history-queries.ts';
import { formatCount, joinSentences } from '../../../engine/checkers/core/message-formatting.ts';
import {
  callsOf,
  charge,
  effectOf,
  failureOf,
  nameOf,
  open,
  refusalOf,
  type SagaRun,
  type Step,
  steps,
} from './saga-run.ts';

/** Returns the costliest step that is still in effect for an order that was not approved. */
const strandedStep = ({ done }: Order): Step => steps.find(({ database }) => done.includes(database)) ?? open;

function missingCompensation(run: SagaRun, order: Order, after: HistoryEvent): MissingCall[] {
  const step = strandedStep(order);
  const [name] = step.compensations;
  const { process, service } = callsOf(run, order, step.name)[0]?.invoke ?? {};
  const call = step === charge ? `${name} ${order.price}` : name;
  const label = callsOf(run, order, name).length > 0 ? text(`retry of ${call}`, `重试 ${call}`) : text(call, call);
  return process && service ? [{ from: process, to: service, label, after: after.index }] : [];
}

const forgottenAfterCrash: Rule<SagaRun> = (run, order) => {
  const crash = crashDuring(run, order.request);
  const recovery = crash && recoveryAfter(run, crash.time);
  const last = callsOf(run, order).at(-1);
  if (!crash || !recovery?.completion || !last || last.invoke.parent !== order.request.invoke.op) return undefined;
  const usedLog = childrenOf(run.operations, order.request.invoke.op).some(sqlOf);
  const log = usedLog
    ? text('After the restart,', '重启后，')
    : text('It had written no saga log, so after the restart,', '它没有写 Saga 日志，所以重启后，');
  return {
    order,
    explanation: text(
      `The coordinator crashed after calling \`${nameOf(last)}\`. ${log.en} recovery neither finished ${order.id} nor compensated it.`,
      `协调者调用 \`${nameOf(last)}\` 之后宕机。${log['zh-cn']}恢复流程既没有完成 ${order.id}，也没有补偿它。`,
    ),
    decisive: crash,
    evidence: [
      last.invoke,
      effectOf(run, order, open, 'done'),
      effectOf(run, order, strandedStep(order), 'done'),
      recovery.invoke,
    ],
    missing: missingCompensation(run, order, recovery.completion),
  };
};

const abandonedCompensation: Rule<SagaRun> = (run, order) => {
  const step = strandedStep(order);
  const attempts = callsOf(run, order, step.compensations[0]);
  const last = attempts.at(-1);
  if (!last?.completion || attempts.some(succeeded) || crashDuring(run, order.request) || crashDuring(run, last))
    return undefined;
  const [refusal, failure] = [refusalOf(run, order), failureOf(last)];
  const sentence = text(
    `The compensation, \`${nameOf(last)}\`, ${failure.en}. The coordinator gave up after ${formatCount(attempts.length, 'attempt')} instead of retrying until it succeeded.`,
    `补偿操作 \`${nameOf(last)}\` ${failure['zh-cn']}，协调者尝试 ${attempts.length} 次就放弃了，没有重试到成功为止。`,
  );
  return {
    order,
    explanation: joinSentences(refusal ? [refusal.sentence, sentence] : [sentence]),
    decisive: last.completion,
    evidence: [effectOf(run, order, step, 'done'), refusal?.call.completion, last.invoke, disruptionOf(run, last)],
    missing: missingCompensation(run, order, last.completion),
  };
};

const unacknowledgedStep: Rule<SagaRun> = (run, order) => {
  const step = strandedStep(order);
  const attempts = callsOf(run, order, step.name);
  const call = attempts.find((attempt) => childrenOf(run.operations, attempt.invoke.op).some(succeeded));
  const handler = call && handlerOf(run, call);
  const effect = effectOf(run, order, step, 'done');
  if (!call?.completion || !handler || !effect || attempts.some(succeeded)) return undefined;
  if (callsOf(run, order, ...step.compensations).length > 0 || crashDuring(run, order.request)) return undefined;
  // A coordinator that went on to another step did not treat this one as failed.
  if (nameOf(callsOf(run, order, 'approve', ...steps.map(({ name }) => name)).at(-1) ?? call) !== step.name)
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
    order,
    explanation: text(
      `The ${name.en} ${failure.en}, so the coordinator ${reaction.en} and never ${undone.en} it. The ${name.en} ${result.en}.`,
      `${name['zh-cn']}${failure['zh-cn']}，协调者${reaction['zh-cn']}，没有${undone['zh-cn']}。但该操作${result['zh-cn']}。`,
    ),
    decisive: effect,
    evidence: [
      callsOf(run, order, open.name)[0]?.invoke,
      call.invoke,
      pauseDuring(run, handler) ?? disruptionOf(run, call),
      call.completion,
      callsOf(run, order, ...open.compensations)[0]?.invoke,
      effectOf(run, order, open, 'compensated'),
    ],
    missing: missingCompensation(run, order, callsOf(run, order).at(-1)?.completion ?? call.completion),
  };
};

const neverCompensated: Rule<SagaRun> = (run, order) => {
  const step = strandedStep(order);
  const [compensation] = step.compensations;
  const [refusal, effect] = [refusalOf(run, order), effectOf(run, order, step, 'done')];
  if (!refusal?.call.completion || !effect || callsOf(run, order, compensation).length > 0) return undefined;
  const sentence = text(
    `The \`${step.name}\` step had committed in its own database, and the coordinator never sent its compensation, \`${compensation}\`.`,
    `\`${step.name}\` 已在自己的数据库中提交，协调者却没有调用它的补偿操作 \`${compensation}\`。`,
  );
  return {
    order,
    explanation: joinSentences([refusal.sentence, sentence]),
    decisive: effect,
    evidence: [callsOf(run, order, step.name)[0]?.invoke, refusal.call.completion, order.request.completion],
    missing: missingCompensation(run, order, refusal.call.completion),
  };
};

const ignoredRefusal: Rule<SagaRun> = (run, order) => {
  const refusal = refusalOf(run, order);
  if (!refusal || order.said?.word !== 'done') return undefined;
  const sentence = text('The coordinator reported the order as approved anyway.', '协调者却仍然报告订单已确认。');
  return {
    order,
    explanation: joinSentences([refusal.sentence, sentence]),
    decisive: order.said.by.completion,
    evidence: [refusal.call.completion, effectOf(run, order, open, 'compensated')],
  };
};

/** Returns the rules that can explain an order's failure, most specific first. */
export function failureRules({ verdict }: SagaRun, order: Order): Rule<SagaRun>[] {
  const needsCompensation = !isPlaced(order) && (verdict.name === 'half-done' || verdict.name === 'left-open');
  return needsCompensation
    ? [forgottenAfterCrash, abandonedCompensation, unacknowledgedStep, neverCompensated]
    : [ignoredRefusal];
}
