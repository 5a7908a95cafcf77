/** Builds the `pool-exhausted` warning. */

import type { Evidence, TransactionRecord } from '../../common/protocol/inspector/records.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { type Text, text } from '../../common/text/text.ts';
import { callSiteOf } from '../../common/verdicts/call-stack.ts';
import type { PoolWait } from '../../servers/driver-hooks/pool-waits.ts';
import { statementText } from '../sql/statements.ts';
import type { Finding } from '../tracker.ts';
import type { Command, Connection } from '../traffic.ts';
import { idleEvidence, nameOf } from './wait-evidence.ts';

export interface Exhaustion {
  readonly idle: readonly TransactionRecord[];
  /** How long all of the transactions have been idle. */
  readonly age: number;
  readonly waits: readonly PoolWait[];
  /** Whether the thread of every transaction waits for another connection. */
  readonly isNested: boolean;
  readonly ending?: 'rollback' | 'disconnect' | undefined;
}

const shown = 3;

/** Returns one item for each of the most frequent places. */
const commonest = <T>(items: readonly T[], placeOf: (item: T) => unknown): T[] =>
  [...Map.groupBy(items, (item) => JSON.stringify(placeOf(item))).values()]
    .sort((a, b) => b.length - a.length)
    .slice(0, shown)
    .flatMap((group) => group.slice(0, 1));

function circumstance({ waits, isNested, age }: Exhaustion): Text {
  if (isNested)
    return text('while the code that opened it waited for another connection', '，而开启事务的代码又在等待另一个连接');
  if (waits.length > 0) return text('while a caller could not get a connection', '，调用方无法取得连接');
  return text(`for at least ${formatDuration(age)}`, `了至少 ${formatDuration(age)}`);
}

function callerEvidence(waits: readonly PoolWait[], time: number): Evidence[] {
  return commonest(waits, ({ line }) => line).map(
    (wait): Evidence => ({
      time: time - wait.age,
      text:
        wait.failureAge === undefined
          ? text('A caller waited for a connection from the pool.', '调用方在等待连接池分配连接。')
          : text('A caller failed to get a connection from the pool.', '调用方未能从连接池取得连接。'),
      ...callSiteOf(wait),
    }),
  );
}

export function poolExhausted(exhaustion: Exhaustion, time: number): Finding {
  const { idle, waits, ending } = exhaustion;
  const examples = commonest(idle, ({ statements }) => statements.at(-1)?.line ?? statements.at(-1)?.sql);
  const first = examples[0] as TransactionRecord;
  const name = nameOf(first).replace(` (${first.session})`, '');
  const when = circumstance(exhaustion);
  const count = waits[0]?.size ?? idle.length;
  const which =
    count > 1 ? text(`each of ${count} connections`, `${count} 个连接都`) : text('one connection', '一个连接');
  const callers = callerEvidence(waits, time);
  const unobserved = ending
    ? text(
        'A transaction was then abandoned, as happens after a timeout. The pool itself was not observed.',
        '随后有事务被放弃，这与超时后的表现一致。未观察到连接池本身。',
      )
    : text("The pool's size and its waiting callers were not observed.", '未观察到连接池的大小和等待连接的调用方。');
  return {
    name: 'pool-exhausted',
    server: first.server,
    client: first.client,
    subject: name,
    time,
    inferred: true,
    ...callSiteOf(first.statements.at(-1)),
    message: text(
      `${name} probably exhausted its connection pool: ${which.en} was idle in a transaction ${when.en}.`,
      `${name} 的连接池很可能已耗尽：${which['zh-cn']}在事务中空闲${when['zh-cn']}。`,
    ),
    advice: text(
      'Inside a transaction, use its connection instead of requesting a second one, as REQUIRES_NEW does. End the transaction on every path, and move slow calls out of it. A larger pool helps only until the load grows.',
      '在事务中请使用该事务的连接，不要像 REQUIRES_NEW 那样再申请一个。请在每条路径上结束事务，并把耗时调用移到事务之外。扩大连接池后，负载增长时问题仍会出现。',
    ),
    evidence: [...examples.map(idleEvidence), ...(callers.length > 0 ? callers : [{ time, text: unobserved }])],
  };
}

/** @param commands the last command of each connection */
export function connectionsHeld(
  { server, client: { id } }: Connection,
  commands: readonly Command[],
  waits: readonly PoolWait[],
  quiet: number,
  time: number,
): Finding {
  const examples = commonest(commands, (command) => command.origin?.line ?? statementText(command));
  const uses = examples.map(
    (command): Evidence => ({
      time: command.time,
      text: text(
        `Session ${command.connection.session} was last used here.`,
        `会话 ${command.connection.session} 最后一次在这里使用。`,
      ),
      detail: statementText(command),
      ...callSiteOf(command.origin),
    }),
  );
  return {
    name: 'pool-exhausted',
    server,
    client: id,
    subject: id,
    time,
    inferred: true,
    ...callSiteOf(uses.find(({ line }) => line) ?? waits[0]),
    message: text(
      `${id} probably exhausted its connection pool by not returning connections: a caller could not get one, although none had been used for at least ${formatDuration(quiet)}.`,
      `${id} 很可能因未归还连接而耗尽了连接池：所有连接已闲置至少 ${formatDuration(quiet)}，调用方却无法取得连接。`,
    ),
    advice: text(
      'Close every connection, stream and cursor on every path. Do not request a second connection while holding one, even in an after-commit listener.',
      '请在每条路径上关闭连接、流和游标。持有连接时不要再申请另一个，在提交后的监听器中也是如此。',
    ),
    evidence: [...uses, ...callerEvidence(waits, time)],
  };
}
