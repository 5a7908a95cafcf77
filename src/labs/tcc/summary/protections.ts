/** Explains what kept the reservations of a passing run correct. */

import { text } from '../../../common/protocol/text.ts';
import { childrenOf, succeeded } from '../../../common/run-model/operations.ts';
import { endOf } from '../../../course/workloads/orders/summary/order-run.ts';
import type { Rule } from '../../../course/workloads/orders/summary/order-summary.ts';
import { sqlOf } from '../../../course/workloads/summaries/history-queries.ts';
import { resultField } from '../../../engine/checkers/core/contract.ts';
import { joinSentences } from '../../../engine/checkers/core/message-formatting.ts';
import { explainRepeat, raceEvidence, requestsOf, type TccRun } from './tcc-run.ts';

const blockedLateTry: Rule<TccRun> = (run, order) => {
  const attempts = requestsOf(run, order, 'Try');
  const cancel = requestsOf(run, order, 'Cancel').find(({ record }) => record?.value);
  const [attempt] = attempts;
  if (!attempt || !cancel || !succeeded(attempt) || succeeded(attempt.call) || endOf(attempt) < cancel.invoke.time)
    return undefined;
  if (attempts.some(({ effect }) => effect)) return undefined;
  return {
    order,
    explanation: text(
      'Cancel overtook a delayed Try. It had nothing to release, but left a tombstone in `tcc_fence`. The tombstone acted as a barrier, so the late Try reserved nothing.',
      'Cancel 赶在了迟到的 Try 前面。它无钱可退，但在 `tcc_fence` 中留下了墓碑。墓碑起到了屏障的作用，迟到的 Try 没有预留任何钱。',
    ),
    decisive: attempt.completion,
    evidence: [...raceEvidence(run, attempt, cancel), cancel.record],
  };
};

const concurrentCancel: Rule<TccRun> = (run, order) => {
  const [attempt, cancel] = ['Try', 'Cancel'].map((phase) =>
    requestsOf(run, order, phase).find(({ effect }) => effect),
  );
  if (!attempt || !cancel || endOf(attempt) < cancel.invoke.time) return undefined;
  const wait = run.states
    .get(`waiting/${cancel.invoke.process}`)
    ?.find(({ value, time }) => value && time > cancel.invoke.time && time < endOf(cancel));
  const finding = {
    order,
    decisive: cancel.effect,
    evidence: [...raceEvidence(run, attempt, cancel), wait, attempt.effect],
  };
  if (wait) {
    const explanation = text(
      "Cancel arrived before the Try had committed, and waited for the Try's database lock. It therefore saw the committed reservation and released it.",
      'Cancel 到达时 Try 还没有提交，于是等待 Try 持有的数据库锁。等 Try 提交后，它看到了预留并将其释放。',
    );
    return { ...finding, explanation };
  }
  const commands = childrenOf(run.operations, cancel.invoke.op);
  if (
    attempt.record ||
    cancel.record ||
    commands.length > 1 ||
    !commands.every((one) => /^\s*update account\b/i.test(sqlOf(one)))
  )
    return undefined;
  const explanation = text(
    'Cancel raced with the Try, which happened to commit first. Cancel checks no branch record in the database, so in the opposite order it could release money that was never reserved.',
    'Cancel 与 Try 并发执行，Try 碰巧先提交。Cancel 不检查数据库中的分支记录，顺序一旦反过来，就可能释放从未预留的钱。',
  );
  return { ...finding, explanation, lucky: true };
};

const ignoredDuplicate =
  (phase: string): Rule<TccRun> =>
  (run, order) => {
    const requests = requestsOf(run, order, phase);
    const first = requests.find(({ effect }) => effect);
    const second =
      first && requests.find((one) => one.invoke.time > first.invoke.time && succeeded(one) && !one.effect);
    if (!first || !second) return undefined;
    const { sentence, evidence } = explainRepeat(run, order, first, second);
    const protection = first.record
      ? text(
          `The branch record in \`tcc_fence\` makes ${phase} idempotent, so the duplicate moved no money.`,
          `\`tcc_fence\` 中的分支记录保证了 ${phase} 幂等，重复的请求没有再次划款。`,
        )
      : text('The account service moved no money for the duplicate.', '账户服务没有为重复的请求再次划款。');
    return { order, explanation: joinSentences([sentence, protection]), decisive: second.call.completion, evidence };
  };

const emptyRollback: Rule<TccRun> = (run, order) => {
  const attempt = requestsOf(run, order, 'Try').find((one) => resultField(one, 'state') === 'refused');
  const cancel = requestsOf(run, order, 'Cancel').find(succeeded);
  if (!attempt || !cancel || run.requests.get(order.id)?.some(({ effect }) => effect)) return undefined;
  const earlier = [...run.requests.values()]
    .flat()
    .findLast(({ effect, invoke }) => effect && invoke.time < attempt.invoke.time);
  return {
    order,
    explanation: text(
      `The Try for ${order.id} was refused, but the coordinator still sent Cancel. The account service treated it as an empty rollback and released nothing, so no other order lost its reservation.`,
      `${order.id} 的 Try 被拒绝，协调者仍然发来了 Cancel。账户服务按空回滚处理，没有释放任何钱，其他订单的预留不受影响。`,
    ),
    decisive: cancel.call.completion,
    evidence: [earlier?.effect, attempt.call.completion, cancel.call.invoke],
  };
};

const settled =
  (phase: 'Confirm' | 'Cancel'): Rule<TccRun> =>
  (run, order) => {
    const [attempt, ending] = ['Try', phase].map((name) => requestsOf(run, order, name).find(({ effect }) => effect));
    if (!attempt || !ending) return undefined;
    const action = phase === 'Confirm' ? text('paid', '支付') : text('released', '释放');
    return {
      order,
      explanation: text(
        `Try reserved the money for ${order.id}, and ${phase} then ${action.en} it exactly once.`,
        `Try 为 ${order.id} 预留了钱，随后 ${phase} 恰好${action['zh-cn']}了一次。`,
      ),
      decisive: ending.effect,
      evidence: [attempt.call.invoke, attempt.effect, ending.call.invoke],
    };
  };

/** The rules for a passing run, most informative first. */
export const protections: readonly Rule<TccRun>[] = [
  blockedLateTry,
  concurrentCancel,
  ...['Confirm', 'Cancel', 'Try'].map(ignoredDuplicate),
  emptyRollback,
  settled('Cancel'),
  settled('Confirm'),
];
