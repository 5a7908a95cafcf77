/** Short labels for the timeline's violation badge, keyed by verdict name. See `docs/history.md`. */
import { type Language, type Text, text } from '../../src/common/protocol/text.ts';

const findings: Readonly<Record<string, Text>> = {
  'approval-reversed': text('approval reversed', '确认被撤销'),
  'blocked-by-prepared': text('still locked', '一直锁着'),
  'call-for-each-line': text('N+1 calls', '逐行调用'),
  'dirty-read': text('dirty read', '脏读'),
  'duplicate-effect': text('applied twice', '重复生效'),
  'failed-as-a-whole': text('whole report failed', '整份报表失败'),
  'false-success': text('false success', '谎报成功'),
  'half-done': text('partially applied', '只做了一半'),
  'last-change-lost': text('last change lost', '最后的修改丢了'),
  'left-open': text('left unfinished', '无人收尾'),
  'missing-effect': text('never applied', '始终未生效'),
  'needless-refusal': text('avoidable failure', '本可以成功'),
  'never-gives-up': text('endless retries', '无休止重发'),
  'orphan-node': text('orphan node', '孤儿节点'),
  'message-overtaken': text('out of order', '顺序乱了'),
  overtaken: text('skipped in queue', '被插队'),
  'permission-denied': text('permission denied', '没有权限'),
  'poison-blocks-others': text('blocked by poison message', '被一条消息堵住'),
  polling: text('polling', '不停轮询'),
  'reservation-overdrawn': text('overdrawn', '预留被扣多了'),
  'reused-key-accepted': text('key reused', '幂等键被重用'),
  'services-disagree': text('inconsistent data', '数据不一致'),
  'stale-read': text('stale read', '读到旧数据'),
  'thundering-herd': text('thundering herd', '惊群'),
  'unconfirmed-effect': text('never confirmed', '未确认却生效'),
  'lease-overstated': text('lease overestimated', '租约算长了'),
  'votes-left-by-refusal': text('votes left behind', '残留选票'),
  'votes-left-by-release': text('votes left behind', '残留选票'),
  'waited-for-itself': text('self-deadlock', '自己等自己'),
  'without-majority': text('no majority', '没有多数票'),
};

/** Returns all badge labels in one language. */
export function findingsIn(language: Language): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(findings).map(([name, label]) => [name, label[language]]));
}
