import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { staleWrite } from '../../course/workloads/locks/lock-goals.ts';

const turnOfB = ['run B', 'run B>redis', 'run B>postgres'];

export const challenges = (key: string): Challenge[] => [
  {
    id: 'stale-write',
    follows: 'frozen-writer',
    title: text('Overwrite the new holder’s write', '覆盖新持有者的写入'),
    setup: text(
      'A holds the Redis lock and will update an order in Postgres. B will acquire the lock and update the same order. Make A’s write overwrite B’s.',
      'A 持有 Redis 锁，即将更新 Postgres 里的订单。B 会先加锁，再更新同一个订单。要让 A 的写入覆盖 B 的写入。',
    ),
    hint: text(
      'A lease can expire while its holder is still working, and Postgres knows nothing about the lock.',
      '持有者还在工作时，租约就可能过期，而 Postgres 对这把锁一无所知。',
    ),
    protection: text(
      'Each holder gets a higher fencing token. The `UPDATE` matches no row once a higher token is stored.',
      '每个持有者拿到的隔离令牌都比前一个大。行里存下更大的令牌之后，旧持有者的 `UPDATE` 就匹配不到任何行。',
    ),
    client: 'naive',
    ...staleWrite(key, ['crash']),
    expiring: [key],
    solution: [`expire ${key}`, ...turnOfB, 'finish'],
  },
  {
    id: 'past-the-watchdog',
    follows: 'in-flight',
    title: text('Get a stale write past the watchdog', '让过期写入绕过看门狗'),
    setup: text(
      'A holds the Redis lock and will update an order in Postgres. B will acquire the lock and update the same order. A watchdog renews the lease, and `write` checks the lease as soon as it is called. Make A’s write overwrite B’s.',
      'A 持有 Redis 锁，即将更新 Postgres 里的订单。B 会先加锁，再更新同一个订单。看门狗会续租，`write` 一被调用就先检查租约。要让 A 的写入覆盖 B 的写入。',
    ),
    hint: text(
      'The check and the `UPDATE` are separate steps. A pause between them also stops the watchdog.',
      '检查和 `UPDATE` 是两步。进程在两步之间停顿时，看门狗也会停下。',
    ),
    protection: text(
      'Postgres compares the fencing token in the `UPDATE` itself, so no pause can separate the check from the write.',
      'Postgres 在 `UPDATE` 语句里比较隔离令牌，检查和写入之间不可能再插入停顿。',
    ),
    client: 'watchdog',
    ...staleWrite(key, ['crash']),
    expiring: [key],
    solution: ['run A', `expire ${key}`, ...turnOfB, 'run A>postgres'],
  },
];
