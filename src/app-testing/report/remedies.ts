/** Chooses the advice and the lab for a failure, from the fault that exposed it and the run's warnings. */

import type { AppWarning } from '../../protocol/app/results.ts';
import { type Lesson, lessons } from '../../protocol/inspector/warning-lessons.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { CaseRun } from '../run/run-case.ts';
import { wasResent } from './descriptions.ts';

interface Remedy {
  readonly lesson?: Lesson | undefined;
  readonly advice?: Text | undefined;
  /** The warning that identifies the mistake. */
  readonly warning?: AppWarning;
}

const adviceByWarning: Partial<Record<AppWarning['name'], Text>> = {
  'released-by-non-owner': text(
    'Check the owner and delete the lock in one atomic step, such as a Lua script.',
    '请在一个原子操作（例如 Lua 脚本）中检查持有者并删除锁。',
  ),
  'released-before-commit': text('Commit the transaction before releasing the lock.', '请先提交事务，再释放锁。'),
  deadlock: text('Lock rows in the same order in every request.', '请让所有请求按相同的顺序给行加锁。'),
};

const remedies = {
  race: {
    lesson: { lab: 'locks-and-transactions', scene: 'lost-update' },
    advice: text(
      'Make the read and the write that depends on it atomic, with a conditional write, a unique constraint or a shared lock such as SELECT … FOR UPDATE. The requests run on two instances, so an in-process mutex does not help.',
      '请让读取和依赖它的写入成为原子操作，例如使用条件写入、唯一约束或 SELECT … FOR UPDATE 等跨实例的锁。请求运行在两个实例上，进程内的互斥锁不起作用。',
    ),
  },
  lease: {
    lesson: lessons['expired-while-held'],
    advice: text(
      'A lease or key can expire while a request is paused. Make the server reject the late write, with an owner check, a version check or a fencing token.',
      '请求暂停期间，租约或键可能过期。请用持有者检查、版本检查或隔离令牌（fencing token），让服务器拒绝迟到的写入。',
    ),
  },
  duplicate: {
    lesson: { lab: 'idempotency', scene: 'lost-answer' },
    advice: text(
      'An attempt that appears to fail may have taken effect. Make the retry idempotent, for example by storing a unique request key in the same transaction.',
      '看似失败的尝试可能已经生效。请让重试具有幂等性，例如在同一个事务中保存唯一的请求键。',
    ),
  },
  partial: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-sending' },
    advice: text(
      'The work was interrupted between two steps. Put the steps in one transaction, or record the remaining work durably so that a worker can finish it.',
      '操作在两个步骤之间中断。请把这些步骤放进同一个事务，或持久记录剩余的工作，由后台任务完成。',
    ),
  },
  consumer: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-acknowledging' },
    advice: text(
      'Background work can be interrupted at any command. Keep each job stored until its effect is committed, and make that effect idempotent.',
      '后台任务可能在任何一条命令处中断。请在任务的结果提交之前一直保留该任务，并让任务具有幂等性。',
    ),
  },
} as const satisfies Record<string, Remedy>;

export function remedyFor(run: CaseRun): Remedy {
  const {
    violation,
    warnings,
    stage: {
      injected: [first],
      trace,
    },
  } = run;
  const kind = first?.fault.fault;
  const isInterleaving = kind === 'pause' || kind === 'skip-time';
  const forbidden =
    violation?.kind === 'failOn' ? warnings.find(({ name }) => name === violation.invariant) : undefined;
  const warning = forbidden?.lesson ? forbidden : warnings.find(({ name }) => isInterleaving && adviceByWarning[name]);
  if (warning) return { warning, lesson: warning.lesson, advice: adviceByWarning[warning.name] };
  if (!first || (forbidden && kind !== 'pause')) return { warning: forbidden };
  if (isInterleaving) return kind === 'pause' ? remedies.race : remedies.lease;
  const { attempt } = first.step;
  if (wasResent(run)) return remedies.duplicate;
  if (!attempt) return remedies.consumer;
  // A retry is the cause only if it repeated a write that had already taken effect.
  const writes = [...trace.steps.values()].filter(
    (step) => step.isDurable && step.attempt?.request === attempt.request,
  );
  const last = writes.findLast((step) => step.attempt === attempt);
  const isRepeated = writes.some(
    (step) =>
      step.attempt !== attempt &&
      (!last || (step.command.statement.shape === last.command.statement.shape && step.reply?.value !== null)),
  );
  return isRepeated ? remedies.duplicate : remedies.partial;
}
