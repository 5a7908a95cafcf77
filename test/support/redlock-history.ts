/** A history of five masters of which one forgets its vote, as a run of the lab `redlock` looks, for the tests of the panel. */
import type { LabInfo } from '../../src/protocol/catalogue.ts';
import type { History } from '../../src/protocol/history.ts';
import type { View } from '../../src/protocol/panel-state.ts';
import { text } from '../../src/protocol/text.ts';
import { HistoryBuilder, lockKey } from './history-builder.ts';
import { redisLockInfo, viewOf } from './panel-views.ts';

export const masters = [1, 2, 3, 4, 5].map((n) => `redis-${n}`);

/** A has three votes; one of these masters restarts empty, and B has three. B's link to another is cut, and one is frozen. */
export function forgottenVote(): History {
  const tape = new HistoryBuilder('restarted-empty', 'naive', ['A', 'B'], masters);
  const vote = (process: string, numbers: readonly number[], at: number): void => {
    for (const n of numbers) tape.state(`token-${process}`, process, 3000, 'set', at + n, `redis-${n}`);
  };
  for (const n of [4, 5]) tape.fault('kill', `redis-${n}`, 70, 300 + n);
  tape.operation('A', 'acquire', [100, 112], { args: 3000, token: 'token-A', lease: { from: 101e6, length: 3000e6 } });
  vote('A', [1, 2, 3], 105);
  tape.fault('restart-empty', 'redis-3', 400, 500);
  tape.state(null, null, undefined, 'seen', 495, 'redis-3');
  tape.fault('cut', 'B>redis-1', 520, 1400);
  const b = tape.operation('B', 'acquire', [600, 620], { args: 3000, lease: { from: 601e6, length: 3000e6 } });
  vote('B', [3, 4, 5], 608);
  tape.fault('freeze', 'redis-2', 900, 1200);
  tape.work('A', 630, 1300);
  tape.work('B', 630, 1300);
  return tape.verdict(1500, {
    outcome: 'violated',
    expected: true,
    sentence: text('A and B both held `lock:order-42` for 680 ms.', 'A 和 B 同时持有 `lock:order-42`，长达 680 ms。'),
    cause: text('redis-3 restarted empty at 400 ms.', 'redis-3 在 400 ms 清空重启。'),
    operations: [b],
    interval: { from: 620e6, to: 1300e6 },
  });
}

const info: LabInfo = {
  ...redisLockInfo,
  id: 'redlock',
  title: text('RedLock', 'RedLock'),
  services: masters.map((id) => ({ id, kind: 'redis' })),
  scenes: [
    {
      id: 'restarted-empty',
      title: text('A master that forgets', '失忆的节点'),
      text: text(`Watch whose \`${lockKey}\` it is.`, `注意看 \`${lockKey}\` 是谁的。`),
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
