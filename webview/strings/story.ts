/**
 * Text for a run's steps. Each step must be a single clause, must name a process or server, and must be shorter
 * than 110 characters. Never use an operation name as a verb, because the code under test can choose any name.
 */
import { type Text, text } from '../../src/common/protocol/text.ts';

export const storyStrings = {
  /** The accessible name of the list of steps. */
  title: text('Steps', '经过'),
  /** Joins names as 'A, B and C'. */
  join: (names: readonly string[]) =>
    text([names.slice(0, -1).join(', '), names.at(-1)].filter(Boolean).join(' and '), names.join('、')),
  asks: (who: string) => text(`${who} requests the lock`, `${who} 开始抢锁`),
  /** @param tries the number of attempts, including the successful one */
  gets: (who: string, tries: number) =>
    text(
      tries > 1 ? `${who} acquires the lock after ${tries} attempts` : `${who} acquires the lock`,
      tries > 1 ? `${who} 第 ${tries} 次尝试才拿到锁` : `${who} 拿到锁`,
    ),
  /** @param others the clients that still hold the lock */
  getsBeside: (who: string, others: string) =>
    text(`${who} acquires the lock while it is still held by ${others}`, `${who} 也拿到了锁，而 ${others} 仍在持有`),
  believes: (who: string) => text(`${who} wrongly assumes that it holds the lock`, `${who} 以为自己拿到了锁`),
  isRefused: (who: string) => text(`${who} fails to acquire the lock`, `${who} 没拿到锁`),
  givesBack: (who: string) => text(`${who} releases the lock`, `${who} 释放锁`),
  runsOut: (who: string) => text(`${who}’s lease expires`, `${who} 的租约到期`),
  sessionEnds: (who: string) => text(`${who}’s session ends, which releases its lock`, `${who} 的会话结束，锁随之释放`),
  removes: (who: string, command: string, whose: string) =>
    text(`${who}’s ${command} deletes ${whose}’s lock`, `${who} 的 ${command} 删掉了 ${whose} 的锁`),
  findsItLost: (who: string) => text(`${who} finds that it no longer holds the lock`, `${who} 发现锁已经不是自己的了`),
  stopsWork: (who: string) => text(`${who} stops its work early`, `${who} 提前停止工作`),
  writes: (who: string) => text(`${who} writes to the store`, `${who} 写入`),
  /** @param whose the client whose write is overwritten */
  writesOver: (who: string, whose: string) =>
    text(`${who} overwrites ${whose}’s write`, `${who} 覆盖了 ${whose} 的写入`),
  isWithheld: (who: string) =>
    text(`${who} detects that it lost the lock and skips its write`, `${who} 发现锁已丢失，放弃写入`),
  storeRefuses: (who: string) => text(`The store rejects ${who}’s write`, `数据库拒绝了 ${who} 的写入`),
  watch: (n: number, nodes: number) =>
    text(
      `${n} waiters watch ${nodes === 1 ? 'the same node' : `${nodes} different nodes`}`,
      `${n} 个等待者${nodes === 1 ? '监听的都是同一个节点' : `分别监听 ${nodes} 个节点`}`,
    ),
  rejoins: (server: string) => text(`${server} reconnects to the other servers`, `${server} 和其他节点恢复了连接`),
  looksAgain: (who: string) =>
    text(`${who} wakes up, rechecks the queue and keeps waiting`, `${who} 被唤醒，重新检查队列后继续等待`),
  wakes: (n: number) => text(n === 1 ? 'One waiter wakes up' : `${n} waiters wake up`, `${n} 个等待者被唤醒`),
  say: (sentence: Text) => sentence,
  atBreakpoint: (who: string) => text(`${who} pauses at a breakpoint`, `${who} 停在断点处`),
  isBack: (who: string) => text(`${who} restarts`, `${who} 重新上线`),
  sends: (who: string, command: string, to: string) =>
    text(`${who} sends ${command} to ${to}`, `${who} 向 ${to} 发送 ${command}`),
  hearsNothing: (who: string, command: string, from: string) =>
    text(`${who} gets no response from ${from} to ${command}`, `${who} 没收到 ${from} 对 ${command} 的响应`),
  fails: (who: string, command: string, to: string) =>
    text(`The ${command} request from ${who} to ${to} fails`, `${who} 向 ${to} 发出的 ${command} 失败`),
};
