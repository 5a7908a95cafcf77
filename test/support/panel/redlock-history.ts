/** A synthetic history of the `redlock` lab for panel tests, in which one of five masters loses its vote. */
import type { LabInfo } from '../../../src/common/protocol/catalogue.ts';
import type { History } from '../../../src/common/protocol/history.ts';
import type { View } from '../../../src/common/protocol/panel-state.ts';
import { text } from '../../../src/common/text/text.ts';
import { HistoryBuilder, lockKey } from '../histories/history-builder.ts';
import { redisLockInfo, viewOf } from './panel-views.ts';

export const masters = [1, 2, 3, 4, 5].map((n) => `redis-${n}`);

/**
 * Builds a run in which A gets three votes, one of those masters restarts without its data, and B also gets three
 * votes. B's link to redis-1 is cut, and redis-2 freezes.
 */
export function forgottenVote(): History {
  const builder = new HistoryBuilder('restarted-empty', 'naive', ['A', 'B'], masters);
  const vote = (process: string, numbers: readonly number[], at: number): void => {
    for (const n of numbers) builder.state(`token-${process}`, process, 3000, 'set', at + n, `redis-${n}`);
  };
  for (const n of [4, 5]) builder.fault('kill', `redis-${n}`, 70, 300 + n);
  builder.operation('A', 'acquire', [100, 112], {
    args: 3000,
    token: 'token-A',
    lease: { from: 101e6, length: 3000e6 },
  });
  vote('A', [1, 2, 3], 105);
  builder.fault('restart-empty', 'redis-3', 400, 500);
  builder.state(null, null, undefined, 'seen', 495, 'redis-3');
  builder.fault('cut', 'B>redis-1', 520, 1400);
  const b = builder.operation('B', 'acquire', [600, 620], { args: 3000, lease: { from: 601e6, length: 3000e6 } });
  vote('B', [3, 4, 5], 608);
  builder.fault('freeze', 'redis-2', 900, 1200);
  builder.work('A', 630, 1300);
  builder.work('B', 630, 1300);
  return builder.verdict(1500, {
    outcome: 'violated',
    expected: true,
    sentence: text('A and B both held `lock:order-42` for 680 ms.', 'A 和 B 同时持有 `lock:order-42`，长达 680 ms。'),
    cause: text('redis-3 restarted without its data at 400 ms.', 'redis-3 在 400 ms 清空重启。'),
    operations: [b],
    interval: { from: 620e6, to: 1300e6 },
  });
}

const info: LabInfo = {
  ...redisLockInfo,
  id: 'redlock',
  title: text('Redlock', 'Redlock'),
  services: masters.map((id) => ({ id, kind: 'redis' })),
  scenes: [
    {
      id: 'restarted-empty',
      title: text('Restart with data loss', '重启后数据丢失'),
      text: text(`Watch which client holds \`${lockKey}\`.`, `注意看 \`${lockKey}\` 是谁的。`),
      processes: ['A', 'B'],
      beyond: true,
    },
  ],
};

export function mastersView(history: History, more: Partial<View> = {}): View {
  const services = masters.map(
    (id) =>
      ({ id, kind: 'redis', state: 'ready', version: '8.4.0', runtime: 'processes', address: '127.0.0.1:1' }) as const,
  );
  const run = { header: { ...history.header, lab: info.id }, events: [...history.events] };
  return viewOf(history, { lab: info, services, run, ...more });
}
