/** Explains what kept the sagas of a passing run consistent. */

import { endOf, isUnanswered, succeeded } from '../../../common/run-model/operations.ts';
import { sqlOf } from '../../../common/run-model/sql-commands.ts';
import { formatList } from '../../../common/text/formatting.ts';
import { text } from '../../../common/text/text.ts';
import { disruptionOf, isPlaced, pauseDuring } from '../../../course/workloads/orders/summary/order-run.ts';
import { resultField } from '../../../engine/checkers/core/contract.ts';
import {
  callsOf,
  charge,
  effectOf,
  failureOf,
  nameOf,
  recordOf,
  type SagaRule,
  type SagaStep,
  steps,
} from './saga-run.ts';

const lostStep =
  (step: SagaStep): SagaRule =>
  (run, order) => {
    const attempts = callsOf(order, step.name);
    const [call] = attempts;
    if (!call || !attempts.every(isUnanswered) || order.said?.word !== 'refused') return undefined;
    if (callsOf(order, ...step.compensations).length > 0) return undefined;
    const failure = failureOf(call);
    return {
      lucky: true,
      reason: text(
        `The \`${step.name}\` step ${failure.en} and happened not to commit. The coordinator never compensated it, so a late commit would have stayed in effect.`,
        `\`${step.name}\` ${failure['zh-cn']}，只是碰巧没有提交。协调者没有补偿它，一旦它延迟提交，就无人撤销。`,
      ),
      decisive: call.completion,
      evidence: [call, disruptionOf(run, call), order.request.completion],
    };
  };

const blockedLateStep =
  (step: SagaStep): SagaRule =>
  (run, order) => {
    const attempts = callsOf(order, step.name);
    const call = attempts.some(succeeded) ? undefined : attempts.find((one) => run.model.childrenOf(one)[0]);
    const late = call && run.model.childrenOf(call)[0];
    const compensation = callsOf(order, ...step.compensations).find(succeeded);
    if (!call || !late || !compensation || resultField(late, 'state') !== 'compensated') return undefined;
    const failure = failureOf(call);
    return {
      reason: text(
        `The \`${step.name}\` step ${failure.en}, so the coordinator compensated it with \`${nameOf(compensation)}\` without knowing its outcome. The compensation's record acted as a barrier: the delayed \`${step.name}\` found it and changed nothing.`,
        `\`${step.name}\` ${failure['zh-cn']}，结果未知，协调者仍用 \`${nameOf(compensation)}\` 补偿了它。补偿记录起到了屏障的作用：迟到的 \`${step.name}\` 读到记录，没有做任何改动。`,
      ),
      decisive: compensation,
      evidence: [
        call,
        pauseDuring(run, late),
        call.completion,
        late.completion,
        recordOf(run, order, step, 'compensated'),
        callsOf(order, 'reject').find(succeeded),
      ],
    };
  };

const resumedFromLog: SagaRule = (run, order) => {
  const { crash, calls } = order;
  const last = calls.at(-1);
  const recovery = run.model.parentOf(last);
  if (!crash || !last || recovery?.invoke.operation !== 'recover') return undefined;
  const logRead = run.model.childrenOf(recovery).find((command) => sqlOf(command) && !sqlOf(command)?.step);
  if (!logRead) return undefined;
  const action = isPlaced(order) ? text('ran it to completion', '把它执行完') : text('compensated it', '完成了补偿');
  const charges = callsOf(order, charge.name).filter((call) => resultField(call, 'state') === 'done');
  const resumed = text(
    `The coordinator crashed during ${order.id}. After the restart, recovery found the order in the saga log and ${action.en}.`,
    `协调者在处理 ${order.id} 时宕机。重启后，恢复流程从 Saga 日志中找到这笔订单，${action['zh-cn']}。`,
  );
  const idempotent = text(
    'The repeated `charge` had no effect, because steps are idempotent.',
    '步骤是幂等的，所以重复的 `charge` 没有再次扣款。',
  );
  return {
    reason: [resumed, charges.length > 1 ? idempotent : undefined],
    decisive: logRead,
    evidence: [calls.findLast(({ invoke }) => invoke.time < crash.time), crash, recovery, charges[1], last],
  };
};

const retried: SagaRule = (run, { calls, refusal, id }) => {
  const successes = new Map(calls.filter(succeeded).map((call) => [nameOf(call), call]));
  const failed = calls.find(
    (call) => !succeeded(call) && (successes.get(nameOf(call))?.invoke.time ?? 0) > endOf(call),
  );
  if (!failed) return undefined;
  const [name, failure] = [nameOf(failed), failureOf(failed)];
  const kind = steps.some(({ compensations }) => compensations.includes(name))
    ? text('compensation', '补偿操作')
    : text('step', '步骤');
  return {
    reason: text(
      `The \`${name}\` ${kind.en} for ${id} ${failure.en}, and the coordinator retried it until the service acknowledged it. Retrying is safe because each ${kind.en} is idempotent.`,
      `${id} 的${kind['zh-cn']} \`${name}\` ${failure['zh-cn']}，协调者一直重试到服务确认为止。${kind['zh-cn']}是幂等的，所以重试是安全的。`,
    ),
    decisive: successes.get(name),
    evidence: [refusal?.response, failed, disruptionOf(run, failed), failed.completion],
  };
};

const chargedLast: SagaRule = (run, order) => {
  const { refusal } = order;
  if (run.verdict.name !== 'isolated' || !refusal || callsOf(order, charge.name).length > 0) return undefined;
  const read = run.model.named('call balance').at(-1);
  const sentence = text(
    'The coordinator reserves stock before it charges, so there was no charge to refund, and the bookkeeper saw no temporary balance (no dirty read).',
    '协调者先预留库存再扣款，所以没有需要退还的扣款，会计也就读不到临时余额（没有脏读）。',
  );
  return {
    reason: [refusal, sentence],
    decisive: refusal.response,
    evidence: [callsOf(order, 'reject')[0], read?.completion],
  };
};

const compensated =
  (atLeast: number): SagaRule =>
  (run, order) => {
    const { refusal } = order;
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
      reason: [refusal, sentence],
      decisive: effectOf(run, order, first, 'compensated'),
      evidence: [effectOf(run, order, first, 'done'), ...names.map((name) => callsOf(order, name)[0]?.invoke)],
    };
  };

const completed: SagaRule = (run, order) => {
  if (!isPlaced(order) || !order.calls.every(succeeded)) return undefined;
  return {
    reason: text(
      `Every step of ${order.id} succeeded, so it needed no compensation.`,
      `${order.id} 的每个步骤都成功了，不需要补偿。`,
    ),
    decisive: order.request.completion,
    evidence: steps.map((step) => effectOf(run, order, step, 'done')),
  };
};

/** The rules for a passing run, most informative first. */
export const protections: readonly SagaRule[] = [
  ...steps.map(lostStep),
  ...steps.map(blockedLateStep),
  resumedFromLog,
  retried,
  chargedLast,
  compensated(2),
  compensated(1),
  completed,
];
