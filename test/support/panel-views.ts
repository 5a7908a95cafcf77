/** What the panel is told of the lab `redis-lock`. */
import type { LabInfo } from '../../src/protocol/catalogue.ts';
import type { History } from '../../src/protocol/history.ts';
import type { LabState, View } from '../../src/protocol/panel-state.ts';
import { text } from '../../src/protocol/text.ts';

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
      title: text('One at a time', '一次一个'),
      text: text(
        'A, B and C ask at once; each works 400 ms and gives the lock back. Look at the `redis` lane: **never two colours above each other**.',
        'A、B、C 同时来抢，各干 400 毫秒的活，再把锁还掉。看 `redis` 那条泳道：**任何时刻只有一种颜色**。',
      ),
      processes: ['A', 'B', 'C'],
    },
    {
      id: 'wrong-release',
      title: text('The wrong release', '误删别人的锁'),
      text: text(
        "A takes the lock and freezes, as in a long garbage collection. Its lease runs out, B locks. Then A wakes up, finishes and tidies up. Watch **whose lock A's `DEL` removes**, and who walks in beside B.",
        'A 拿到锁就卡住了，像是碰上一次很长的 GC。租约到期，B 拿到锁。这时 A 醒过来，干完活，顺手清理。注意看 **A 的 `DEL` 删掉的是谁的锁**，又是谁趁机和 B 并排进来了。',
      ),
      processes: ['A', 'B', 'C'],
    },
    {
      id: 'crash',
      title: text('The dead holder', '死掉的持有者'),
      text: text(
        'A takes the lock and is killed. Nobody will release it now. Watch **how long B waits**: the lease is the only thing that lets it in.',
        'A 拿到锁就被杀死了，没有人会来释放。看 **B 要等多久**：只有租约能放它进来。',
      ),
      processes: ['A', 'B'],
    },
    {
      id: 'lost-reply',
      title: text('The reply that never came', '没有回来的应答'),
      text: text(
        'A asks for the lock. Redis grants it, but the reply is lost. Look at the `redis` lane: **the key is A’s, and A does not know**.',
        'A 请求加锁，Redis 给了，应答却丢了。看 `redis` 那条泳道：**key 是 A 的，A 却不知道**。',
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
    text: text('Change it until all four scenes hold.', '把它改到四个场景都守得住为止。'),
    hints: [text('Whose lock is it?', '这是谁的锁？'), text('Compare and delete.', '比对并删除。')],
  },
};

export const readyRedis: LabState['services'] = [
  { id: 'redis', kind: 'redis', state: 'ready', version: '8.4.0', runtime: 'containers', address: '127.0.0.1:41233' },
];

/** The view of a lab on which a run has ended (or is under way, by `phase`). */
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
