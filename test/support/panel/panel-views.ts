/** Panel view fixtures modeled on the `redis-lock` lab. */
import type { LabInfo } from '../../../src/common/protocol/catalogue.ts';
import type { History } from '../../../src/common/protocol/history.ts';
import type { LabState, View } from '../../../src/common/protocol/panel-state.ts';
import { text } from '../../../src/common/text/text.ts';

export const redisLockInfo: LabInfo = {
  searched: true,
  minutes: 15,
  id: 'redis-lock',
  track: 'locks',
  title: text('Redis lock', 'Redis 锁'),
  summary: text('One Redis, one key, three clients.', '一台 Redis，一个 key，三个客户端。'),
  services: [{ id: 'redis', kind: 'redis' }],
  scenes: [
    {
      id: 'one-at-a-time',
      title: text('Mutual exclusion', '互斥'),
      text: text(
        'A, B and C request the lock at the same time. Each works for 400 ms and releases it. The `redis` lane should show **only one color at a time**.',
        'A、B、C 同时请求加锁，各工作 400 毫秒后释放。看 `redis` 那条泳道：**任何时刻只有一种颜色**。',
      ),
      processes: ['A', 'B', 'C'],
    },
    {
      id: 'wrong-release',
      title: text("Releasing another client's lock", '误删别人的锁'),
      text: text(
        "A acquires the lock and freezes, as in a long GC pause. Its lease expires, and B acquires the lock. Then A resumes and finishes. Watch **whose lock A's `DEL` removes**, and which client acquires it next.",
        'A 拿到锁就卡住了，像是碰上一次很长的 GC。租约到期，B 拿到锁。这时 A 恢复运行，完成工作后释放锁。注意看 **A 的 `DEL` 删掉的是谁的锁**，接着又是谁拿到了锁。',
      ),
      processes: ['A', 'B', 'C'],
    },
    {
      id: 'crash',
      title: text('Lock holder crash', '持有者宕机'),
      text: text(
        "A acquires the lock and is killed before it can release it. Watch **how long B waits** for A's lease to expire.",
        'A 拿到锁后被杀掉，来不及释放。看 **B 要等多久**，A 的租约才会到期。',
      ),
      processes: ['A', 'B'],
    },
    {
      id: 'lost-reply',
      title: text('Lost response', '响应丢失'),
      text: text(
        'Redis grants A the lock, but the response is lost. The `redis` lane shows that **A holds the lock without knowing it**.',
        'A 加锁成功，响应却丢了。看 `redis` 那条泳道：**key 是 A 的，A 却不知道**。',
      ),
      processes: ['A'],
    },
  ],
  clients: [
    { id: 'naive', title: text('naive', '朴素写法'), file: 'redis-lock/naive.ts' },
    { id: 'reference', title: text('reference', '参考实现'), file: '../patterns/redis-lock.ts' },
  ],
  exercise: {
    file: 'redis-lock/exercise.ts',
    solution: 'redis-lock/solution.ts',
    text: text('Fix the lock so that all four scenes pass.', '把它改到四个场景都守得住为止。'),
    hints: [text("Identify the lock's owner.", '这是谁的锁？'), text('Compare and delete.', '比对并删除。')],
  },
};

export const readyRedis: LabState['services'] = [
  { id: 'redis', kind: 'redis', state: 'ready', version: '8.4.0', runtime: 'containers', address: '127.0.0.1:41233' },
];

/** Returns a view of the lab with a finished run. To simulate a run in progress, set `more.phase`. */
export function viewOf(history: History | undefined, more: Partial<View> = {}): View {
  return {
    lab: redisLockInfo,
    services: readyRedis,
    scene: history?.header.scene ?? 'wrong-release',
    client: history?.header.client ?? 'naive',
    mine: null,
    phase: 'ready',
    results: [],
    run: history ? { header: history.header, events: [...history.events] } : null,
    ...more,
  };
}
