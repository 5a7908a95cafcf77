/** Explains what kept the sagas of a passing run consistent. */

import { text } from '../../../common/protocol/text.ts';
import { childrenOf, isUnanswered, succeeded } from '../../../common/run-model/operations.ts';
import {
  crashDuring,
  disruptionOf,
  endOf,
  isPlaced,
  pauseDuring,
} from '../../../course/workloads/orders/summary/order-run.ts';
import type { Rule } from '../../../course/workloads/orders/summary/order-summary.ts';
import { handlerOf, sqlOf } from '../../../course/workloads/summaries/history-queries.ts';
import { resultField } from '../../../engine/checkers/core/contract.ts';
import { formatList, joinSentences } from '../../../engine/checkers/core/message-formatting.ts';
import {
  callsOf,
  charge,
  effectOf,
  failureOf,
  nameOf,
  recordOf,
  refusalOf,
  type SagaRun,
  type Step,
  steps,
} from './saga-run.ts';

const lostStep =
  (step: Step): Rule<SagaRun> =>
  (run, order) => {
    const attempts = callsOf(run, order, step.name);
    const [call] = attempts;
    if (!call || !attempts.every(isUnanswered) || order.said?.word !== 'refused') return undefined;
    if (callsOf(run, order, ...step.compensations).length > 0) return undefined;
    const failure = failureOf(call);
    return {
      order,
      lucky: true,
      explanation: text(
        `The \`${step.name}\` step ${failure.en} and happened not to commit. The coordinator never compensated it, so a late commit would have stayed in effect.`,
        `\`${step.name}\` ${failure['zh-cn']}，只是碰巧没有提交。协调者没有补偿它，一旦它延迟提交，就无人撤销。`,
      ),
      decisive: call.completion,
      evidence: [call.invoke, disruptionOf(run, call), order.request.completion],
    };
  };

const blockedLateStep =
  (step: Step): Rule<SagaRun> =>
  (run, order) => {
    const attempts = callsOf(run, order, step.name);
    const call = attempts.some(succeeded) ? undefined : attempts.find((one) => handlerOf(run, one));
    const late = call && handlerOf(run, call);
    const compensation = callsOf(run, order, ...step.compensations).find(succeeded);
    if (!call || !late || !compensation || resultField(late, 'state') !== 'compensated') return undefined;
    const failure = failureOf(call);
    return {
      order,
      explanation: text(
        `The \`${step.name}\` step ${failure.en}, so the coordinator compensated it with \`${nameOf(compensation)}\` without knowing its outcome. The compensation's record acted as a barrier: the delayed \`${step.name}\` found it and changed nothing.`,
        `\`${step.name}\` ${failure['zh-cn']}，结果未知，协调者仍用 \`${nameOf(compensation)}\` 补偿了它。补偿记录起到了屏障的作用：迟到的 \`${step.name}\` 读到记录，没有做任何改动。`,
      ),
      decisive: late.completion,
      evidence: [
        call.invoke,
        pauseDuring(run, late),
        call.completion,
        compensation.invoke,
        recordOf(run, order, step, 'compensated'),
        callsOf(run, order, 'reject').find(succeeded)?.invoke,
      ],
    };
  };

const resumedFromLog: Rule<SagaRun> = (run, order) => {
  const crash = crashDuring(run, order.request);
  const calls = callsOf(run, order);
  const last = calls.at(-1);
  const recovery = run.operations.get(last?.invoke.parent ?? -1);
  if (!crash || !last || recovery?.invoke.operation !== 'recover') return undefined;
  if (!childrenOf(run.operations, recovery.invoke.op).some(sqlOf)) return undefined;
  const action = isPlaced(order) ? text('ran it to completion', '把它执行完') : text('compensated it', '完成了补偿');
  const charges = callsOf(run, order, charge.name).filter((call) => resultField(call, 'state') === 'done');
  const sentences = [
    text(
      `The coordinator crashed during ${order.id}. After the restart, recovery found the order in the saga log and ${action.en}.`,
      `协调者在处理 ${order.id} 时宕机。重启后，恢复流程从 Saga 日志中找到这笔订单，${action['zh-cn']}。`,
    ),
  ];
  if (charges.length > 1)
    sentences.push(
      text(
        'The repeated `charge` had no effect, because steps are idempotent.',
        '步骤是幂等的，所以重复的 `charge` 没有再次扣款。',
      ),
    );
  return {
    order,
    explanation: joinSentences(sentences),
    decisive: last.invoke,
    evidence: [
      calls.findLast(({ invoke }) => invoke.time < crash.time)?.invoke,
      crash,
      recovery.invoke,
      charges[1]?.invoke,
    ],
  };
};

const retried: Rule<SagaRun> = (run, order) => {
  const calls = callsOf(run, order);
  const successes = new Map(calls.filter(succeeded).map((call) => [nameOf(call), call]));
  const failed = calls.find(
    (call) => !succeeded(call) && (successes.get(nameOf(call))?.invoke.time ?? 0) > endOf(call),
  );
  if (!failed) return undefined;
  const [name, failure, refusal] = [nameOf(failed), failureOf(failed), refusalOf(run, order)];
  const kind = steps.some(({ compensations }) => compensations.includes(name))
    ? text('compensation', '补偿操作')
    : text('step', '步骤');
  return {
    order,
    explanation: text(
      `The \`${name}\` ${kind.en} for ${order.id} ${failure.en}, and the coordinator retried it until the service acknowledged it. Retrying is safe because each ${kind.en} is idempotent.`,
      `${order.id} 的${kind['zh-cn']} \`${name}\` ${failure['zh-cn']}，协调者一直重试到服务确认为止。${kind['zh-cn']}是幂等的，所以重试是安全的。`,
    ),
    decisive: successes.get(name)?.invoke,
    evidence: [refusal?.call.completion, failed.invoke, disruptionOf(run, failed), failed.completion],
  };
};

const chargedLast: Rule<SagaRun> = (run, order) => {
  const refusal = refusalOf(run, order);
  if (run.verdict.name !== 'isolated' || !refusal || callsOf(run, order, charge.name).length > 0) return undefined;
  const read = run.calls.get(undefined)?.findLast((call) => nameOf(call) === 'balance');
  const sentence = text(
    'The coordinator reserves stock before it charges, so there was no charge to refund, and the bookkeeper saw no temporary balance (no dirty read).',
    '协调者先预留库存再扣款，所以没有需要退还的扣款，会计也就读不到临时余额（没有脏读）。',
  );
  return {
    order,
    explanation: joinSentences([refusal.sentence, sentence]),
    decisive: refusal.call.completion,
    evidence: [callsOf(run, order, 'reject')[0]?.invoke, read?.completion],
  };
};

const compensated =
  (atLeast: number): Rule<SagaRun> =>
  (run, order) => {
    const refusal = refusalOf(run, order);
    const undone = steps.filter(
      (step) => recordOf(run, order, step, 'done') && recordOf(run, order, step, 'compensated'),
    );
    const [first] = undone;
    if (!refusal || !first || undone.length < atLeast) return undefined;
    const names = undone.map(({ compensations }) => compensations[0]);
    const list = formatList(names.map((name) => `\`${name}\``));
    const sentence = text(
      `The coordinator compensated every step that had committed by calling ${list.en}.`,
      `协调者调用 ${list['zh-cn']}，补偿了所有已提交的步骤。`,
    );
    return {
      order,
      explanation: joinSentences([refusal.sentence, sentence]),
      decisive: effectOf(run, order, first, 'compensated'),
      evidence: [
        effectOf(run, order, first, 'done'),
        refusal.call.completion,
        ...names.map((name) => callsOf(run, order, name)[0]?.invoke),
      ],
    };
  };

const completed: Rule<SagaRun> = (run, order) => {
  if (!isPlaced(order) || !callsOf(run, order).every(succeeded)) return undefined;
  return {
    order,
    explanation: text(
      `Every step of ${order.id} succeeded, so it needed no compensation.`,
      `${order.id} 的每个步骤都成功了，不需要补偿。`,
    ),
    decisive: order.request.completion,
    evidence: steps.map((step) => effectOf(run, order, step, 'done')),
  };
};

/** The rules for a passing run, most informative first. */
export const protections: readonly Rule<SagaRun>[] = [
  ...steps.map(lostStep),
  ...steps.map(blockedLateStep),
  resumedFromLog,
  retried,
  chargedLast,
  compensated(2),
  compensated(1),
  completed,
];
