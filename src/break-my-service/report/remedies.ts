/** The advice and the lab for each mistake that a trace can show. */

import { lessonOf } from '../../common/inspector/warning-lessons.ts';
import type { AppWarning } from '../../common/protocol/app/results.ts';
import type { Lesson } from '../../common/protocol/lesson.ts';
import { type Text, text } from '../../common/text/text.ts';
import { overwriteAdvice } from '../../inspector/locks/warning-messages.ts';
import { callRemedies } from './calls/call-remedies.ts';
import { messageRemedies } from './messages/message-remedies.ts';

export interface Remedy {
  readonly lesson?: Lesson | undefined;
  readonly advice?: Text | undefined;
}

export const adviceByWarning: Partial<Record<AppWarning['name'], Text>> = {
  'released-by-non-owner': text(
    'Check the owner and delete the lock in one atomic step, such as a Lua script.',
    '请在一个原子操作（例如 Lua 脚本）中检查持有者并删除锁。',
  ),
  'lock-overwritten': overwriteAdvice,
  'released-before-commit': text('Commit the transaction before releasing the lock.', '请先提交事务，再释放锁。'),
  deadlock: text('Acquire locks in the same order in every request.', '请让所有请求按相同的顺序加锁。'),
};

/** For the failures that have no more specific cause. */
export const adviceByFailure: Readonly<Record<string, Text>> = {
  'no-response': text(
    'Acquire locks in the same order in every request, give each lock a lease, and limit every wait. If the request is only slow, increase "requestTimeout".',
    '请让所有请求按相同的顺序加锁，为每把锁设置租约，并限制每次等待的时间。如果请求只是比较慢，请增大 "requestTimeout"。',
  ),
  'transaction-left-open': text(
    'Commit or roll back on every path, including errors, before the connection returns to its pool.',
    '请在每条路径上（包括出错时）提交或回滚，再把连接还给连接池。',
  ),
  'not-recovered': text(
    'After an error, release the connection to its pool, replace a broken connection or channel and reset any flags, or exit so that a supervisor restarts the process.',
    '出错后请把连接归还连接池，更换已损坏的连接或通道，并重置相关的标志；或者退出进程，由进程管理器重启。',
  ),
  '5xx': text(
    'Handle the conflict: retry it, or refuse the request with a 4xx status. If this status is a deliberate refusal, list it in the request’s "mayRefuse".',
    '请处理这种冲突：重试，或用 4xx 状态码拒绝请求。如果这个状态码是有意的拒绝，请把它列入该请求的 "mayRefuse"。',
  ),
};

const lostUpdate = { lab: 'locks-and-transactions', scene: 'lost-update' };
const beforeCommit = { lab: 'local-message-table', scene: 'dies-before-committing' };

const noMutex = text('An in-process mutex does not help across instances.', '进程内的互斥锁对多个实例不起作用。');
const lockRow = text(
  'use SELECT … FOR UPDATE for this read in both requests, in one transaction with all of the writes that depend on it',
  '在两个请求中都把这次读取改为 SELECT … FOR UPDATE，并与依赖它的所有写入放在同一个事务中',
);
/** Row locks do not cover the rows that another request adds to a query's result. */
const lockParent = text(
  'run each request’s check and write in one READ COMMITTED transaction that first locks a row that both requests share, such as a parent row, or use SERIALIZABLE isolation in every transaction that writes these rows, and retry after a conflict',
  '把每个请求的检查和写入放在同一个 READ COMMITTED 事务中，并先锁定两个请求共用的一行（例如父表的行）；或让写入这些行的所有事务都使用 SERIALIZABLE 隔离级别，并在冲突后重试',
);

export const remedies = {
  ...callRemedies,
  sharedMemory: {
    advice: text(
      'This fails only if one process handles both requests or messages, so they share a field, a global variable or a connection. Keep that state in the handler.',
      '只有同一个进程处理这两个请求或消息时才会出错，说明它们共用了某个字段、全局变量或连接。请把这类状态保存在各自处理函数的作用域中。',
    ),
  },
  cumulativeAck: {
    advice: text(
      'An acknowledgment with "multiple" also covers the earlier messages on its channel, one of which was still being handled. Acknowledge each message alone.',
      '带 "multiple" 的确认也会确认同一通道上更早的消息，而其中一条还在处理中。请逐条确认消息。',
    ),
  },
  singleStatement: {
    advice: text(
      'A single statement is no lock, because what it reads omits the uncommitted writes of others. Add a unique or exclusion constraint, or lock a common row in an earlier statement of one transaction. To claim a row, select it with FOR UPDATE SKIP LOCKED.',
      '单条语句并不等于加锁，因为它读不到别人尚未提交的写入。请添加唯一约束或排他约束，或者在同一个事务中先用另一条语句锁住一个共同的行。若要认领一行，请用 FOR UPDATE SKIP LOCKED 选取它。',
    ),
  },
  startupWork: {
    advice: text(
      'Startup code took the work of a running request for the remains of a crash. Make that work safe to repeat, or take it over only after its lease has expired.',
      '启动代码把一个正在执行的请求的工作当成了宕机后的残留。请让这项工作可以安全地重复，或者等它的租约过期后再接手。',
    ),
  },
  lockTimeout: {
    advice: text(
      'A short pause here does no harm, so a wait or a lease ran out. When a request stops waiting for a lock, it must fail without writing or releasing the lock. If the lease expired, guard the write in the database.',
      '在这里短暂暂停不会出错，说明是等待超时或租约过期了。请求放弃等锁时必须直接失败，不能继续写入，也不能释放锁。如果是租约过期，请在数据库中保护这次写入。',
    ),
  },
  ...messageRemedies,
  lostUpdate: {
    lesson: lostUpdate,
    advice: text(
      `The UPDATE overwrote a value that had changed since the read. To prevent this, ${lockRow.en}. For a counter, you can instead compute the new value in SQL, with any limit in the WHERE clause, and roll back if no row matches.`,
      `UPDATE 覆盖了读取之后已被修改的值。请${lockRow['zh-cn']}。如果是计数，也可以在 SQL 中计算新值，把限制条件写进 WHERE，影响行数为 0 时回滚。`,
    ),
  },
  staleCheck: {
    lesson: lostUpdate,
    advice: text(
      `The row changed between the check and the write. Either ${lockRow.en}, or repeat the check in the WHERE clause of both writes, and roll back the whole request if no row matches. In that case, compute new values in SQL, not from the earlier read.`,
      `该行在检查和写入之间被修改了。请${lockRow['zh-cn']}；或把检查条件加入两处写入的 WHERE 条件，影响行数为 0 时回滚整个请求。采用后一种方法时，新值要在 SQL 中计算，不要依赖之前读到的值。`,
    ),
  },
  wholeRow: {
    lesson: lostUpdate,
    advice: text(
      'The UPDATE wrote back the old value of a column that only the other request had changed. Make each request write only the columns that it changes.',
      'UPDATE 把另一个请求修改过的列写回了旧值。请让每个请求只写入自己修改的列。',
    ),
  },
  unchangedVersion: {
    lesson: lostUpdate,
    advice: text(
      'The UPDATE is conditional, but it still matched, because the other write did not change the version that it compares. Use an integer version that every write increments. A timestamp can be equal for two writes, for example within one second.',
      'UPDATE 带有版本条件，但另一次写入没有改变这个版本，所以条件仍然成立。请使用整数版本号，并在每次写入时递增。两次写入的时间戳可能相同，例如发生在同一秒内。',
    ),
  },
  ignoredResult: {
    lesson: lostUpdate,
    advice: text(
      'One write changed no row because the other request came first, but the remaining writes still took effect. Check the row count, and stop or roll back if it is 0.',
      '另一个请求抢先完成，导致一次写入没有改动任何行，但其余写入仍然生效了。请检查影响行数，为 0 时停止或回滚。',
    ),
  },
  writeSkew: {
    advice: text(
      `The check depends on rows that the other request changed, and no lock made either request wait. To prevent this, ${lockParent.en}.`,
      `检查所依赖的行被另一个请求修改了，而且没有任何锁让其中一方等待。请${lockParent['zh-cn']}。`,
    ),
  },
  lateLock: {
    advice: text(
      'The lock was acquired after the transaction had fixed its snapshot, so the check still read old data. Use READ COMMITTED isolation, or acquire the lock before the snapshot is taken. MySQL takes it at the first plain read, and Postgres at the first statement.',
      '事务先确定了快照，之后才获取锁，所以检查读到的仍是旧数据。请使用 READ COMMITTED 隔离级别，或在快照确定之前获取锁。MySQL 在第一次普通读取时确定快照，Postgres 则在第一条语句时确定。',
    ),
  },
  shortLock: {
    lesson: lostUpdate,
    advice: text(
      'The row lock ended before the write, because the two statements were not in one transaction. Run them in one transaction, on one connection.',
      '两条语句不在同一个事务中，行锁在写入之前就已释放。请在同一个连接的同一个事务中执行它们。',
    ),
  },
  insertRace: {
    lesson: { lab: 'idempotency', scene: 'double-click' },
    advice: text(
      `Both requests passed the check and then inserted a row. If the rows must differ in a key, add a unique constraint, and roll back the whole request if it is violated. For any other rule, such as a limit or an overlap, ${lockParent.en}. ${noMutex.en}`,
      `两个请求都通过了检查，随后各插入一行。如果规则是某个键不能重复，请添加唯一约束，并在冲突时回滚整个请求。如果是数量上限、时间重叠等其他规则，请${lockParent['zh-cn']}。${noMutex['zh-cn']}`,
    ),
  },
  duplicateKey: {
    lesson: { lab: 'idempotency', scene: 'double-click' },
    advice: text(
      'Both requests passed the check, and the unique constraint rejected the second write. Keep the constraint and handle its error: roll back all of the request’s writes, then respond as if the check had found the row.',
      '两个请求都通过了检查，唯一约束拒绝了第二次写入。请保留该约束并处理它的错误：回滚本请求的所有写入，再按检查已找到该行的情况响应。',
    ),
  },
  redis: {
    lesson: { lab: 'redis-lock', scene: 'one-at-a-time' },
    advice: text(
      `Make the read and the write atomic, and complete both before any other effect. Use one Lua script, or WATCH the key before the read and retry if EXEC fails. ${noMutex.en}`,
      `请让读取和写入成为原子操作，并在产生其他影响之前完成。可以使用一个 Lua 脚本，或在读取之前 WATCH 这个键，EXEC 失败时重试。${noMutex['zh-cn']}`,
    ),
  },
  zookeeper: {
    lesson: { lab: 'zk-lock', scene: 'herd' },
    advice: text(
      `Make the read and the write that depends on it atomic, with a version check or a ZooKeeper lock. ${noMutex.en}`,
      `请用版本检查或 ZooKeeper 锁，让读取和依赖它的写入成为原子操作。${noMutex['zh-cn']}`,
    ),
  },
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
      'The database can change before its data is copied to another server, such as a cache. Store a version with the copy, and reject older versions atomically. When the data changes, store the new version instead of deleting the copy.',
      '数据复制到缓存等其他服务器之前，数据库可能已经变化。请随副本保存版本号，并原子地拒绝较旧的版本。数据变化时应写入新版本，而不是删除副本。',
    ),
  },
  earlyJob: {
    lesson: beforeCommit,
    advice: text(
      'Background work started before the request had committed its data. Store the job in the same transaction, and publish it after the commit.',
      '请求还没有提交数据，后台任务就开始运行了。请把任务写入同一个事务，并在提交之后再发布。',
    ),
  },
  earlyCallback: {
    lesson: beforeCommit,
    advice: text(
      'The called service called back before the request had committed its data. Commit a pending record before the call. If a callback finds no record, return an error so that it is sent again.',
      '请求还没有提交数据，被调用方就发起了回调。请在调用之前先提交一条“处理中”的记录。回调找不到记录时应返回错误，让对方重发。',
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
    lesson: lessonOf({ name: 'expired-while-held' }),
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
  outsideEffect: {
    lesson: { lab: 'idempotency', scene: 'lost-answer' },
    advice: text(
      'The retry stored nothing twice, but it ran the code before this command again. If that code calls another service, send that service an idempotency key that is the same in every attempt.',
      '重试没有重复保存数据，但再次执行了这条命令之前的代码。如果这段代码调用了其他服务，请向该服务传递幂等键，并保证每次尝试使用同一个键。',
    ),
  },
  unknownOutcome: {
    lesson: { lab: 'saga', scene: 'late-step' },
    advice: text(
      'The first write took effect, but the request continued as if it had failed. After a lost reply, the outcome is unknown. Look it up, retry until it is known, or undo the write.',
      '第一次写入已经生效，请求却按失败继续处理。响应丢失时，结果是未知的。请查询结果、重试到结果明确，或撤销这次写入。',
    ),
  },
  oneTransaction: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-sending' },
    advice: text(
      'Only the first of two writes took effect. Put both in one transaction, or record the remaining work with the first so that a worker can finish it.',
      '两次写入只有第一次生效。请把它们放进同一个事务，或随第一次写入记录剩余的工作，由后台任务完成。',
    ),
  },
  twoServers: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-sending' },
    advice: text(
      'The two writes go to different servers, and only the first took effect. Record the remaining work atomically with the first write, so that a worker can finish or undo it.',
      '两次写入发往不同的服务器，只有第一次生效。请随第一次写入原子地记录剩余的工作，由后台任务完成或撤销。',
    ),
  },
  earlyMark: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-acknowledging' },
    advice: text(
      'The retry found the record that the first attempt had stored, and skipped work that was never done. Mark the request as handled only after the work has succeeded, and make the work idempotent. If the record must come first, store it as pending, and let a retry finish pending work.',
      '重试发现了第一次尝试留下的记录，于是跳过了尚未完成的工作。请在工作成功之后再把请求标记为已处理，并让这项工作具有幂等性。如果必须先写记录，请把它存为“处理中”，由重试继续完成。',
    ),
  },
  lostJob: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-sending' },
    advice: text(
      'The row was stored, but its job was never published. Store the job in an outbox table in the same transaction, and let a worker publish it.',
      '数据已经保存，对应的任务却没有发布。请在同一个事务中把任务写入本地消息表，再由后台任务发布。',
    ),
  },
  repeatedJob: {
    lesson: { lab: 'local-message-table', scene: 'dies-before-acknowledging' },
    advice: text(
      'The work ran again after its write had taken effect. Store a unique ID for the work in the same transaction, and skip IDs that are already stored.',
      '写入生效之后，这项工作又执行了一次。请在同一个事务中保存它的唯一 ID，并跳过已保存的 ID。',
    ),
  },
  repeatedCallback: {
    lesson: { lab: 'best-effort-notification', scene: 'lost-reply' },
    advice: text(
      'The callback was sent again after its write had taken effect. Store its ID under a unique constraint in the same transaction, or make the write conditional on a status that it changes. Acknowledge a repeat without applying it.',
      '写入生效之后，回调又被发送了一次。请在同一个事务中保存回调的 ID 并加上唯一约束，或让写入以它自己会改变的状态为条件。对重复的回调只确认，不再执行。',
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
    lesson: lessonOf({ name: 'deadlock' }),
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

export type RemedyName = keyof typeof remedies;
