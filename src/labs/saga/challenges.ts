import type { HistoryEvent } from '../../common/protocol/history.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { coordinatorActor, finalRecovery } from '../../course/workloads/orders/coordinator-steps.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { transactionOutcomes } from '../../engine/checkers/transactions/atomicity.ts';
import { untilQuiet } from '../../engine/search/workload/blocking.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { transactions } from './checker.ts';
import { checkUnderFaults, detectGivingUp } from './search.ts';

/** How long a background retry may back off, in milliseconds, if its timer can be skipped and if it cannot. */
const backoff = { skipped: 60_000, real: 1000 };

const isPaidWhile =
  (status: string) =>
  (events: readonly HistoryEvent[]): boolean =>
    transactionOutcomes(events, transactions).some(({ done }) => done.includes('accounts')) &&
    lastStates(events).some((state) => rowOf<{ status: string }>('orders', state)?.status === status);

/** The exercise runs `recover` only after a restart. */
async function restartIfGivenUp(stage: Stage): Promise<void> {
  if (!stage.history().some(detectGivingUp())) return;
  await stage.fault('kill', 'coordinator');
  await stage.heal('kill', 'coordinator');
  await stage.client('coordinator').ask('recover', {}).done;
}

async function waitForBackgroundRetries(stage: Stage): Promise<void> {
  const skipped = await stage.skipTime({ maxSkip: backoff.skipped });
  if (skipped > 0 || !stage.canSkipTimers) await untilQuiet(stage, backoff.real);
}

export function challenges({ processes, watch, check }: Pick<Challenge, 'processes' | 'watch' | 'check'>): Challenge[] {
  const shared = {
    client: 'compensating',
    processes,
    watch,
    after: finalRecovery(check, [restartIfGivenUp, waitForBackgroundRetries]),
    check: checkUnderFaults,
    goal: ['half-done'],
  };
  return [
    {
      ...shared,
      id: 'paid-and-forgotten',
      title: text('Charge Ann for an order that never finishes', '让 Ann 为永远完不成的订单付款'),
      setup: text(
        'The coordinator opens Ann’s order, charges her, reserves stock and approves the order. If a call fails, it compensates the earlier steps, which it tracks in memory. Finish with Ann charged and her order still `pending`.',
        '协调者依次创建 Ann 的订单、扣款、预留库存、确认订单。某次调用失败时，它会补偿之前的步骤，这些步骤只记在内存里。运行结束时，Ann 必须已被扣款，订单却仍是 `pending`。',
      ),
      hint: text(
        'Compensation runs in a `catch` block. Which failure never reaches that block, and what does the coordinator remember afterward?',
        '补偿写在 `catch` 块里。哪种故障不会进入这个块？故障之后协调者还记得什么？',
      ),
      protection: text(
        'The coordinator writes the order to `saga_log` before the first step, so recovery can finish it after a crash. Failed calls are retried.',
        '协调者在第一步之前就把订单写入 `saga_log`，宕机后恢复流程可以继续完成它。失败的调用会被重试。',
      ),
      follows: 'dead-coordinator',
      actors: [{ ...coordinatorActor, faults: ['lose', 'crash'] }],
      isGoal: isPaidWhile('pending'),
      solution: ['run coordinator>order-service', 'run coordinator>account-service', 'crash coordinator', 'finish'],
    },
    {
      ...shared,
      id: 'paid-and-rejected',
      title: text('Charge Ann for a rejected order', '让 Ann 为被拒绝的订单付款'),
      setup: text(
        'The coordinator opens Ann’s order, charges her, reserves stock and approves the order. If a call fails, it compensates the steps that reported success and rejects the order. Finish with Ann charged and her order `rejected`.',
        '协调者依次创建 Ann 的订单、扣款、预留库存、确认订单。某次调用失败时，它会补偿已返回成功的步骤，并拒绝订单。运行结束时，Ann 必须已被扣款，订单却是 `rejected`。',
      ),
      hint: text(
        'The coordinator refunds only a charge that it knows about. Can a call fail for the caller, yet succeed in the service?',
        '协调者只退还它知道的扣款。一次调用有没有可能在调用方看来失败了，在服务端却成功了？',
      ),
      protection: text(
        'A call without a reply has an unknown outcome, so the coordinator retries it. If it gives up, it compensates every step, acknowledged or not.',
        '没有响应的调用结果未知，所以协调者会重试。即使最终放弃，它也会补偿所有步骤，不论是否收到过确认。',
      ),
      follows: 'late-step',
      actors: [{ ...coordinatorActor, faults: ['drop', 'lose', 'crash'] }],
      isGoal: isPaidWhile('rejected'),
      solution: ['run coordinator>order-service', 'drop coordinator>account-service', 'run coordinator>order-service'],
    },
  ];
}
