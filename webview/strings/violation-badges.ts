/** What a checker has found, in two or three words: for the badge on the timeline. By the name on the verdict; see `docs/history.md`. */
import { type Language, type Text, text } from '../../src/protocol/text.ts';

const findings: Readonly<Record<string, Text>> = {
  'blocked-by-prepared': text('still locked', '一直锁着'),
  'call-for-each-line': text('a call for each line', '逐行调用'),
  'dirty-read': text('dirty read', '脏读'),
  'duplicate-effect': text('done twice', '重复生效'),
  'failed-as-a-whole': text('no report at all', '整份报表都没有'),
  'false-success': text('success that was none', '谎报成功'),
  'half-done': text('half done', '只做了一半'),
  'last-change-lost': text('last change lost', '最后的修改丢了'),
  'left-open': text('left open', '无人收尾'),
  'missing-effect': text('nothing followed', '没有下文'),
  'needless-refusal': text('not served', '本可以成功'),
  'never-gives-up': text('sent without end', '无休止重发'),
  'orphan-node': text('orphan node', '孤儿节点'),
  'message-overtaken': text('out of order', '顺序乱了'),
  overtaken: text('overtaken', '被插队'),
  'permission-denied': text('permission denied', '没有权限'),
  'poison-blocks-others': text('blocked by one message', '被一条消息堵住'),
  polling: text('polling', '不停轮询'),
  'reservation-overdrawn': text('overdrawn', '预留被扣多了'),
  'reused-key-accepted': text('key used again', '幂等键被重用'),
  'services-disagree': text('databases disagree', '数据不一致'),
  'stale-read': text('out of date', '读到旧数据'),
  'thundering-herd': text('thundering herd', '惊群'),
  'unconfirmed-effect': text('never confirmed', '未确认却生效'),
  'lease-overstated': text('lease counted too long', '租约算长了'),
  'votes-left-by-refusal': text('votes left behind', '残留选票'),
  'votes-left-by-release': text('votes left behind', '残留选票'),
  'waited-for-itself': text('waits for itself', '自己等自己'),
  'without-majority': text('no majority', '没有多数票'),
};

/** All of them in one language. */
export function findingsIn(language: Language): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(findings).map(([name, words]) => [name, words[language]]));
}
