import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { staleWrite } from '../../course/workloads/locks/lock-goals.ts';

export const challenges = (key: string): Challenge[] => [
  {
    id: 'expired-session',
    follows: 'in-flight',
    title: text('Get a stale write past the session check', '让过期写入绕过会话检查'),
    setup: text(
      'A holds the ZooKeeper lock and will update an order in Postgres. B will acquire the lock and update the same order. `write` checks the session as soon as it is called. Make A’s write overwrite B’s.',
      'A 持有 ZooKeeper 锁，即将更新 Postgres 里的订单。B 会先加锁，再更新同一个订单。`write` 一被调用就先检查会话。要让 A 的写入覆盖 B 的写入。',
    ),
    hint: text(
      'An expired session loses its znode, but ZooKeeper cannot stop an `UPDATE` that has already passed the check.',
      '会话过期后节点会被删除，但 ZooKeeper 拦不住已经通过检查的 `UPDATE`。',
    ),
    protection: text(
      'The znode’s `czxid` is a fencing token. The `UPDATE` matches no row once a later holder has stored a higher one.',
      '节点的 `czxid` 就是隔离令牌。后来的持有者存下更大的令牌之后，旧持有者的 `UPDATE` 就匹配不到任何行。',
    ),
    client: 'watcher',
    ...staleWrite(key, ['expire-session', 'crash']),
    solution: ['run A', 'expire-session A>zookeeper', 'run B', 'run B>zookeeper', 'run B>postgres', 'run A>postgres'],
  },
];
