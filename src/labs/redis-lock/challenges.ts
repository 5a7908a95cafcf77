import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { acquiredByA, holdingActor, lockActor } from '../../course/workloads/locks/lock-actors.ts';
import { twoHolders, withLockSafety } from '../../course/workloads/locks/lock-goals.ts';
import { checkRetriesForOwnLock } from '../../engine/checkers/locks/waiting/waiting-for-own-lock.ts';
import { clients } from '../../engine/processes/process-spec.ts';

export const challenges = (key: string): Challenge[] => [
  {
    id: 'two-holders',
    follows: 'wrong-release',
    title: text('Make two clients hold the lock', '让两个客户端同时持有锁'),
    setup: text(
      'A, B and C each acquire the lock with `SET NX`, work, and release it with `DEL`. Two of them must hold it at once. A client whose lease has expired does not count.',
      'A、B、C 各自用 `SET NX` 加锁，完成工作后用 `DEL` 释放。要让其中两个同时持有锁，租约已过期的不算。',
    ),
    hint: text(
      '`DEL` does not check whose lock it deletes. What if A releases after its lease has expired?',
      '`DEL` 不检查删的是谁的锁。如果 A 在租约过期之后才释放，会怎样？',
    ),
    protection: text(
      'The release script deletes the key only if it still contains the caller’s token.',
      '只有 key 里仍是调用者自己的令牌时，释放脚本才会删除它。',
    ),
    client: 'naive',
    ...twoHolders(
      key,
      ['A', 'B', 'C'].map((name) => lockActor(name, key, ['drop', 'crash'])),
    ),
    expiring: [key],
    solution: ['run A>redis', `expire ${key}`, 'run B>redis', 'run A', 'run A>redis', 'run C>redis'],
  },
  {
    id: 'own-lock',
    follows: 'lost-reply',
    title: text('Make B wait for its own lock', '让 B 等待它自己的锁'),
    setup: text(
      'A holds the lock. B repeats `SET NX` until it receives `OK`, even after a network error. Make B retry three times in a row while Redis shows B as the owner.',
      'A 持有锁。B 反复发送 `SET NX`，遇到网络错误也会重试，直到收到 `OK`。要让 B 在锁已经属于自己时连续重试三次。',
    ),
    hint: text(
      'A network error does not mean that a command failed. Which of B’s replies matters most?',
      '网络错误不代表命令没有执行。B 的哪一个响应最要紧？',
    ),
    protection: text(
      'After a network error, B reads the key. If it contains B’s unique token, the earlier `SET` succeeded.',
      '出现网络错误后，B 会读取 key。里面是自己的唯一令牌，就说明之前的 `SET` 已经成功。',
    ),
    client: 'naive',
    processes: clients('lock', 'A', 'B'),
    watch: [key],
    before: acquiredByA(key),
    actors: [holdingActor(key), lockActor('B', key, ['drop', 'lose'])],
    check: withLockSafety(key, checkRetriesForOwnLock),
    goal: ['waited-for-itself'],
    isDecided: () => true,
    solution: ['run A', 'run A>redis', 'drop B>redis', 'finish'],
  },
];
