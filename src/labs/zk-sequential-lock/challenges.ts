import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { acquiredByA, holdingActor, lockActor } from '../../course/workloads/locks/lock-actors.ts';
import { twoHolders, withLockSafety } from '../../course/workloads/locks/lock-goals.ts';
import { checkLeftoverNode } from '../../engine/checkers/locks/sessions/orphan-znode.ts';
import { clients } from '../../engine/processes/process-spec.ts';

const sessionFaults = ['expire-session', 'crash'] as const;

export const challenges = (key: string): Challenge[] => [
  {
    id: 'jump-the-queue',
    follows: 'middle-waiter',
    title: text('Make a waiter jump the queue', '让等待者插队'),
    setup: text(
      'A holds the lock. B and C each queue with an ephemeral znode, and take the lock when the znode just ahead disappears. Two clients must hold the lock at once. A client whose session has expired does not count.',
      'A 持有锁。B 和 C 各自创建临时节点排队，前一个节点一消失就认为拿到了锁。要让两个客户端同时持有锁，会话已过期的不算。',
    ),
    hint: text(
      'A znode also disappears when its session expires, even if its owner never held the lock.',
      '会话过期时节点也会消失，哪怕它的主人从未拿到过锁。',
    ),
    protection: text(
      'A woken waiter lists the queue again, and takes the lock only if its own znode is first.',
      '等待者被唤醒后会重新读取队列，只有自己的节点排在第一位才算拿到锁。',
    ),
    client: 'naive',
    before: acquiredByA(key),
    ...twoHolders(key, [
      holdingActor(key, sessionFaults),
      ...['B', 'C'].map((name) => lockActor(name, key, sessionFaults)),
    ]),
    solution: ['run B>zookeeper', 'run C>zookeeper', 'expire-session B>zookeeper'],
  },
  {
    id: 'orphan-node',
    follows: 'lost-reply',
    title: text('Block the queue with an orphaned znode', '用孤儿节点堵住队列'),
    setup: text(
      'A holds the lock. B queues with a sequential znode, and retries `create` after a network error. Leave a znode in the queue that its owner does not know about, then finish the run.',
      'A 持有锁。B 创建顺序节点排队，遇到网络错误就重试 `create`。要在队列里留下一个连主人都不知道的节点，然后结束运行。',
    ),
    hint: text(
      'A client learns its znode’s name only from the reply. A broken connection does not end the session.',
      '客户端只能从响应里得知节点的名字，而连接断开并不会结束会话。',
    ),
    protection: text(
      'The znode’s name starts with a unique ID. Before retrying `create`, the client looks for that ID in the queue.',
      '节点名以唯一 ID 开头。重试 `create` 之前，客户端先在队列里查找这个 ID。',
    ),
    client: 'naive',
    processes: clients('lock', 'A', 'B'),
    watch: [key],
    before: acquiredByA(key),
    actors: [holdingActor(key), lockActor('B', key, ['drop', 'lose'])],
    check: withLockSafety(key, checkLeftoverNode),
    goal: ['orphan-node'],
    solution: ['drop B>zookeeper', 'finish'],
  },
];
