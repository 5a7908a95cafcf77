/** Text for the comparison charts and the labs' own views. */
import { counted, text } from '../../src/common/text/text.ts';
import { byName } from './localize.ts';

export const viewStrings = {
  comparison: {
    title: text('Latest measurements in this session', '本次会话的最新测量结果'),
    charts: {
      commands: text('Commands per lock', '每次加锁的命令数'),
      handover: text('Handoff time, p50 · p99', '交接耗时，p50 · p99'),
      fairness: text('Fairness', '公平性'),
      recovery: text('Crash recovery time', '崩溃后的恢复时间'),
      changeCommands: text('Commands and calls per change', '每次变更的命令和调用数'),
      written: text('Write latency, p50 · p99', '写入延迟，p50 · p99'),
      changeRate: text('Changes per second', '每秒变更数'),
    },
    /** Hints on how to read each chart. */
    better: {
      commands: text('lower is better', '越少越好'),
      handover: text('lower is better', '越短越好'),
      fairness: text('1 is best', '1 为最好'),
      recovery: text('lower is better', '越短越好'),
      changeCommands: text('lower is better', '越少越好'),
      written: text('lower is better', '越短越好'),
      changeRate: text('higher is better', '越多越好'),
    },
    notRun: text('not run yet', '还没跑过'),
  },
  queue: {
    title: (key: string) => text(`Queue for ${key}`, `${key} 的队列`),
    empty: text('the queue is empty', '队列为空'),
    holder: (owner: string) => text(`${owner} holds the lock`, `${owner} 持有锁`),
    /** The owner of the first znode does not know that it has the lock, or has died. */
    first: (owner: string) => text(`the first znode belongs to ${owner}`, `队首节点属于 ${owner}`),
    watches: (n: number) => text(n === 1 ? '1 watcher' : `${n} watchers`, `${n} 个监听者`),
    woke: (n: number) =>
      text(
        n === 1 ? 'the last change woke 1 waiter' : `the last change woke ${n} waiters`,
        `最近一次变化唤醒了 ${n} 个等待者`,
      ),
    session: (process: string) => text(`${process}’s session`, `${process} 的会话`),
    silent: (left: string) => text(`no heartbeat · ${left} left`, `无心跳 · ${left} 内过期`),
    ending: text('no heartbeat · expiring', '无心跳 · 即将过期'),
    ended: text('session ended', '会话已结束'),
    picture: (nodes: number, watchers: number) =>
      text(
        `${counted(nodes, 'node')} in the queue, ${counted(watchers, 'watcher')}`,
        `队列里有 ${nodes} 个节点，${watchers} 个监听者`,
      ),
  },
  replication: {
    title: text('Replication', '复制'),
    roles: { primary: text('primary', '主'), replica: text('replica', '从') },
    down: text('down', '停机'),
    cut: text('partitioned', '与其他服务器断开'),
    promoted: (time: string) => text(`promoted at ${time}`, `${time} 提升为主`),
    behind: (bytes: number) => text(`${counted(bytes, 'byte')} behind`, `落后 ${bytes} 字节`),
    inStep: text('in sync', '已同步'),
    offset: (bytes: number) => text(`offset ${bytes}`, `偏移 ${bytes}`),
  },
  answers: {
    title: text('Lookup results', '查询结果'),
    columns: [
      text('time', '时间'),
      text('client', '客户端'),
      text('server', '服务器'),
      text('response', '响应'),
      text('result', '结果'),
    ],
    /** Labels for the role that each server reports. */
    roles: byName({
      leader: text('leader', 'Leader'),
      follower: text('follower', 'Follower'),
      undecided: text('no leader', '没有 Leader'),
    }),
    /** A server's own copy of the address, which it may refuse to return. */
    stores: (address: string) => text(`stores ${address}`, `保存 ${address}`),
    right: text('correct', '正确'),
    outdated: (age: string) => text(`${age} stale`, `已过期 ${age}`),
    /** Consecutive lookups that returned no address. */
    unknown: (times: number) =>
      text(times > 1 ? `unknown (×${times})` : 'unknown', times > 1 ? `未知（${times} 次）` : '未知'),
  },
  masters: {
    title: (masters: number) => text(`Votes from ${masters} masters`, `${masters} 个主节点的投票`),
    tally: (votes: number, masters: number) => text(`${votes} of ${masters}`, `${votes}/${masters} 票`),
    majority: (process: string, votes: number, masters: number) =>
      text(`${process} has a majority with ${votes} of ${masters} votes`, `${process} 有 ${votes}/${masters} 票：多数`),
    noMajorityOf: (masters: number) =>
      text(`No client has a majority of the ${masters} masters`, `${masters} 个节点没有形成多数`),
    nobody: text('no majority', '没有多数'),
    quorum: (quorum: number, masters: number) => text(`${quorum} of ${masters} needed`, `需要 ${quorum}/${masters}`),
    votesFor: (process: string, votes: number, masters: number) =>
      text(`${votes} of ${masters} votes for ${process}`, `${process} 得 ${votes}/${masters} 票`),
    validFor: (left: string) => text(`majority expires in ${left}`, `多数票 ${left} 后过期`),
    believesWith: (votes: number, masters: number) =>
      text(`acts as holder with ${votes} of ${masters} votes`, `以为自己持有，只有 ${votes}/${masters} 票`),
    forgot: text('restarted without data', '重启后数据丢失'),
  },
  store: {
    title: (key: string) => text(`Store · ${key}`, `存储 · ${key}`),
    empty: text('nothing written yet', '还没有写入'),
    highest: (fence: number) => text(`highest token ${fence}`, `最大令牌 ${fence}`),
    token: (token: string) => text(`token ${token}`, `令牌 ${token}`),
    noToken: text('no token', '没有令牌'),
    last: text('current value', '当前值'),
    stale: text('stale write accepted', '过期写入被接受'),
    fates: {
      way: text('in flight', '发送中'),
      taken: text('accepted', '已接受'),
      refused: text('rejected by the store', '被存储拒绝'),
      unsent: text('not sent: lock was lost', '未发送：锁已丢失'),
      unknown: text('outcome unknown', '结果未知'),
    },
  },
};
