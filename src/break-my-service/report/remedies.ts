/** Chooses the advice and the lab for a failure, from the fault that exposed it and the run's warnings. */

import type { AppWarning } from '../../common/protocol/app/results.ts';
import { lessons } from '../../common/protocol/inspector/warning-lessons.ts';
import type { Lesson } from '../../common/protocol/lesson.ts';
import { type Text, text } from '../../common/protocol/text.ts';
import { backgroundRace } from '../run/background-race.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { Execution, Trace } from '../run/trace.ts';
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

const lostUpdate = { lab: 'locks-and-transactions', scene: 'lost-update' };
const beforeCommit = { lab: 'local-message-table', scene: 'dies-before-committing' };

function race(lesson: Lesson, en: string, zh: string): Remedy {
  return {
    lesson,
    advice: text(
      `Make the read and the write that depends on it atomic, with ${en}. The requests run on two instances, so an in-process mutex does not help.`,
      `请让读取和依赖它的写入成为原子操作，可用的方法有：${zh}。请求运行在两个实例上，进程内的互斥锁不起作用。`,
    ),
  };
}

export const remedies = {
  rowRace: race(
    lostUpdate,
    'a conditional write, SELECT … FOR UPDATE on every row that is read, or SERIALIZABLE isolation',
    '条件写入、对读取的每一行使用 SELECT … FOR UPDATE，或 SERIALIZABLE 隔离级别',
  ),
  insertRace: race(
    lostUpdate,
    'a unique constraint, a lock on a parent row, an advisory lock or SERIALIZABLE isolation',
    '唯一约束、锁定父表的行、咨询锁，或 SERIALIZABLE 隔离级别',
  ),
  redis: race(
    { lab: 'redis-lock', scene: 'one-at-a-time' },
    'SET NX, a Lua script, WATCH or a lock',
    'SET NX、Lua 脚本、WATCH 或锁',
  ),
  zookeeper: race({ lab: 'zk-lock', scene: 'herd' }, 'a version check or a ZooKeeper lock', '版本检查或 ZooKeeper 锁'),
  unclaimedWork: {
    lesson: lostUpdate,
    advice: text(
      'Two processes can start the same work before either has recorded it. Claim the work first, with a conditional write or a lock that is held until the result is stored.',
      '两个进程可能在任何一方留下记录之前就开始同一项工作。请先用条件写入认领这项工作，或持有锁直到结果保存完毕。',
    ),
  },
  staleCopy: {
    lesson: { lab: 'request-order', scene: 'on-the-way' },
    advice: text(
      'The database can change before its data is copied to another server, such as a cache. Store a version with the copy, and reject older versions.',
      '数据复制到缓存等其他服务器之前，数据库可能已经变化。请随副本保存版本号，并拒绝较旧的版本。',
    ),
  },
  earlyJob: {
    lesson: beforeCommit,
    advice: text(
      'Background work started before the request had committed its data. Store the job in the same transaction, and publish it after the commit.',
      '请求还没有提交数据，后台任务就开始运行了。请把任务写入同一个事务，并在提交之后再发布。',
    ),
  },
  earlyResponse: {
    lesson: beforeCommit,
    advice: text(
      'The response was sent while the transaction was still open. Wait for the commit before responding.',
      '发送响应时事务尚未结束。请等提交完成之后再响应。',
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
  abortedTransaction: {
    lesson: lessons.deadlock,
    advice: text(
      'After this error, the transaction must not count as committed. Roll it back, then report a failure or retry the whole transaction. Make sure that effects outside the transaction are neither repeated nor left behind.',
      '出现这个错误后，不能把事务当作已提交。请先回滚，再报告失败或重试整个事务，并确保事务之外的操作既不会重复，也不会残留。',
    ),
  },
  rejectedCommand: {
    advice: text(
      'The rejected command had no effect. Check its result, and retry it or report a failure. If it must succeed together with other writes, put them in one transaction.',
      '被拒绝的命令没有生效。请检查它的结果，然后重试或报告失败。如果它必须与其他写入一起成功，请把它们放进同一个事务。',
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
  if (!first && !forbidden && backgroundRace(trace)) return remedies.unclaimedWork;
  if (!first || (forbidden && kind !== 'pause')) return { warning: forbidden };
  if (first.step.outlives) return remedies.earlyResponse;
  if (kind === 'pause' && (first.fault.side === 'before' || backgroundRace(trace))) return remedies.unclaimedWork;
  if (isInterleaving) return kind === 'pause' ? raceRemedy(first.step, trace) : remedies.lease;
  const { attempt, command } = first.step;
  if (kind === 'server-error') return command.transaction ? remedies.abortedTransaction : remedies.rejectedCommand;
  if (!attempt) return remedies.consumer;
  if (wasResent(run)) return remedies.duplicate;
  // A retry is the cause only if it repeated a write that had already taken effect.
  const writes = trace.steps.filter((step) => step.isDurable && step.attempt?.request === attempt.request);
  const last = writes.findLast((step) => step.attempt === attempt);
  const isRepeated = writes.some(
    (step) =>
      step.attempt !== attempt &&
      (!last || (step.command.statement.shape === last.command.statement.shape && step.reply?.value !== null)),
  );
  return isRepeated ? remedies.duplicate : remedies.partial;
}

/** Classifies a race by the command before the pause and the writes that follow it. */
function raceRemedy({ command, parent, attempt, isDurable, time = 0 }: Execution, trace: Trace): Remedy {
  const later = trace.steps.filter((step) => step.after && (step.time ?? 0) > time);
  const overtaking = later.filter(({ overtakes }) => overtakes);
  if (attempt && isDurable && overtaking.length > 0 && overtaking.every((step) => !step.attempt))
    return remedies.earlyJob;
  const { kind } = command.connection;
  if (kind === 'redis' || kind === 'zookeeper') return remedies[kind];
  const writes = later.flatMap((step) =>
    step.parent === parent && step.command.statement.role === 'write' ? step.command : [],
  );
  const sql = writes.filter(({ connection }) => connection.kind === kind);
  if (sql.length === 0) return writes.length > 0 ? remedies.staleCopy : remedies.rowRace;
  return sql.every(({ statement }) => statement.label.startsWith('INSERT')) ? remedies.insertRace : remedies.rowRace;
}
