/** Text for the steps that describe a lock run's decisive event. */
import { type Text, text } from '../../src/common/protocol/text.ts';

export const lockStrings = {
  deletesNothing: (who: string): Text => text(`${who}’s release deletes nothing`, `${who} 的释放什么也没删`),
  deletesOther: (who: string, whose: string): Text =>
    text(`${who}’s release deletes ${whose}’s lock`, `${who} 的释放删掉了 ${whose} 的锁`),
  renews: (who: string, times: number): Text =>
    times > 1
      ? text(`${who} renews its lease (${times} times)`, `${who} 续期，共 ${times} 次`)
      : text(`${who} renews its lease`, `${who} 续期`),
  queuesAgain: (who: string): Text =>
    text(`${who} creates a second znode behind its own`, `${who} 又建了一个节点，排在自己后面`),
  retries: (who: string): Text =>
    text(`${who} retries and keeps waiting for its own lock`, `${who} 重试后继续等待自己的锁`),
  isUnreplicated: (who: string): Text => text(`No replica acknowledges ${who}’s lock`, `没有从库确认 ${who} 的锁`),
  keyDeleted: (whose: string, server: string): Text =>
    text(`${whose}’s key is deleted from ${server}`, `${whose} 的 key 从 ${server} 上删除`),
  copied: (whose: string, server: string): Text =>
    text(`${whose}’s lock is copied to ${server}`, `${whose} 的锁复制到了 ${server}`),
  leavesKey: (who: string): Text =>
    text(`${who}’s release leaves its key behind`, `${who} 释放之后，它的 key 仍有残留`),
  abandonsKey: (who: string): Text =>
    text(`${who} gives up and leaves its key behind`, `${who} 放弃加锁，却留下了自己的 key`),
  followsRelease: (who: string, previous: string): Text =>
    text(`${who} acquires the lock after ${previous} releases it`, `${previous} 释放之后，${who} 拿到锁`),
  areBack: (servers: string, count: number): Text =>
    text(`${servers} ${count > 1 ? 'are' : 'is'} back up`, `${servers} 重新上线`),
  overtakes: (who: string, waiter: string): Text =>
    text(`${who} acquires the lock ahead of ${waiter}`, `${who} 抢在 ${waiter} 之前拿到锁`),
  claimsWrite: (who: string): Text =>
    text(`${who} reports a write that the store never accepted`, `${who} 报告写入成功，但存储并未接受`),
  skipsWrite: (who: string): Text => text(`${who} skips its write`, `${who} 放弃了写入`),
  keepsWorking: (who: string): Text => text(`${who} keeps working`, `${who} 仍在继续工作`),
  neverReturns: (who: string, call: string): Text =>
    text(`${who} calls \`${call}\`, which never returns`, `${who} 调用 \`${call}\`，一直没有返回`),
};
