/** Explains what kept the reservations of a passing run correct. */

import { endOf, type Operation, succeeded } from '../../../common/run-model/operations.ts';
import { analyzeCommand } from '../../../common/sql/analyze.ts';
import { text } from '../../../common/text/text.ts';
import { lockWaits } from '../../../course/summarize-run.ts';
import { resultField } from '../../../engine/checkers/core/contract.ts';
import { explainRepeat, raceEvidence, requestsOf, type TccRule } from './tcc-run.ts';

const blockedLateTry: TccRule = (run, order) => {
  const attempts = requestsOf(order, 'Try');
  const cancel = requestsOf(order, 'Cancel').find(({ record }) => record?.value);
  const [attempt] = attempts;
  if (!attempt || !cancel || !succeeded(attempt) || succeeded(attempt.call) || endOf(attempt) < cancel.invoke.time)
    return undefined;
  if (attempts.some(({ effect }) => effect)) return undefined;
  return {
    reason: text(
      'Cancel overtook a delayed Try. It had nothing to release, but left a tombstone in `tcc_fence`. The tombstone acted as a barrier, so the late Try reserved nothing.',
      'Cancel 赶在了迟到的 Try 前面。它无钱可退，但在 `tcc_fence` 中留下了墓碑。墓碑起到了屏障的作用，迟到的 Try 没有预留任何钱。',
    ),
    decisive: cancel.guard ?? attempt.completion,
    evidence: [...raceEvidence(run, attempt, cancel), cancel.record, attempt.completion],
  };
};

function updatesAccount({ invoke }: Operation): boolean {
  const { words, table } = analyzeCommand(invoke);
  return words[0] === 'UPDATE' && table === 'account';
}

const concurrentCancel: TccRule = (run, order) => {
  const [attempt, cancel] = ['Try', 'Cancel'].map((phase) => requestsOf(order, phase).find(({ effect }) => effect));
  if (!attempt || !cancel || endOf(attempt) < cancel.invoke.time) return undefined;
  const [wait] = lockWaits(run, cancel.invoke.process, cancel.invoke.time, endOf(cancel));
  const evidence = [...raceEvidence(run, attempt, cancel), wait, attempt.effect];
  if (wait) {
    const reason = text(
      "Cancel arrived before the Try had committed, and waited for the Try's database lock. It therefore saw the committed reservation and released it.",
      'Cancel 到达时 Try 还没有提交，于是等待 Try 持有的数据库锁。等 Try 提交后，它看到了预留并将其释放。',
    );
    const blocked = run.model.childrenOf(cancel).findLast(({ from }) => from < wait.time);
    return { reason, decisive: blocked ?? cancel.effect, evidence: [...evidence, cancel.effect] };
  }
  const commands = run.model.childrenOf(cancel);
  const isBlind = commands.length <= 1 && commands.every(updatesAccount);
  if (attempt.record || cancel.record || !isBlind) return undefined;
  const reason = text(
    'Cancel raced with the Try, which happened to commit first. Cancel checks no branch record in the database, so in the opposite order it could release money that was never reserved.',
    'Cancel 与 Try 并发执行，Try 碰巧先提交。Cancel 不检查数据库中的分支记录，顺序一旦反过来，就可能释放从未预留的钱。',
  );
  return { reason, decisive: cancel.effect, evidence, lucky: true };
};

const ignoredDuplicate =
  (phase: string): TccRule =>
  (run, order) => {
    const requests = requestsOf(order, phase);
    const first = requests.find(({ effect }) => effect);
    const second =
      first && requests.find((one) => one.invoke.time > first.invoke.time && succeeded(one) && !one.effect);
    if (!first || !second) return undefined;
    const protection = first.record
      ? text(
          `The branch record in \`tcc_fence\` makes ${phase} idempotent, so the duplicate moved no money.`,
          `\`tcc_fence\` 中的分支记录保证了 ${phase} 幂等，重复的请求没有再次划款。`,
        )
      : text('The account service moved no money for the duplicate.', '账户服务没有为重复的请求再次划款。');
    return {
      reason: [explainRepeat(run, order, first, second), protection],
      decisive: second.guard ?? second.call.completion,
      evidence: [second.call.completion],
    };
  };

const emptyRollback: TccRule = (run, order) => {
  const attempt = requestsOf(order, 'Try').find((one) => resultField(one, 'state') === 'refused');
  const cancel = requestsOf(order, 'Cancel').find(succeeded);
  if (!attempt || !cancel || order.requests.some(({ effect }) => effect)) return undefined;
  const earlier = run.orders
    .flatMap(({ requests }) => requests)
    .findLast(({ effect, invoke }) => effect && invoke.time < attempt.invoke.time);
  return {
    reason: text(
      `The Try for ${order.id} was refused, but the coordinator still sent Cancel. The account service treated it as an empty rollback and released nothing, so no other order lost its reservation.`,
      `${order.id} 的 Try 被拒绝，协调者仍然发来了 Cancel。账户服务按空回滚处理，没有释放任何钱，其他订单的预留不受影响。`,
    ),
    decisive: cancel.guard ?? cancel.call.completion,
    evidence: [earlier?.effect, attempt.call.completion, cancel.call, cancel.record ?? cancel.call.completion],
  };
};

const settled =
  (phase: 'Confirm' | 'Cancel'): TccRule =>
  (_, order) => {
    const [attempt, ending] = ['Try', phase].map((name) => requestsOf(order, name).find(({ effect }) => effect));
    if (!attempt || !ending) return undefined;
    const action = phase === 'Confirm' ? text('paid', '支付') : text('released', '释放');
    return {
      reason: text(
        `Try reserved the money for ${order.id}, and ${phase} then ${action.en} it exactly once.`,
        `Try 为 ${order.id} 预留了钱，随后 ${phase} 恰好${action['zh-cn']}了一次。`,
      ),
      decisive: ending.effect,
      evidence: [attempt.call, attempt.effect, ending.call],
    };
  };

/** The rules for a passing run, most informative first. */
export const protections: readonly TccRule[] = [
  blockedLateTry,
  concurrentCancel,
  ...['Confirm', 'Cancel', 'Try'].map(ignoredDuplicate),
  emptyRollback,
  settled('Cancel'),
  settled('Confirm'),
];
