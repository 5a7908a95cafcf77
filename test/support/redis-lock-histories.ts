/** Histories of the lab `redis-lock`, as its runs look, for the tests of the panel. */
import type { History } from '../../src/protocol/history.ts';
import { text } from '../../src/protocol/text.ts';
import { HistoryBuilder } from './history-builder.ts';

const ttl = 1500;
const tokens = {
  A: '7c1be0a94d52f3aa61d0c8e2b7f15a9e03d4b6c1',
  B: '9f3ac07be11d48a2b35c6d7e8f90a1b2c3d4e5e1',
  C: 'e80d4f6a2b9c1375de0f8a6b4c2d1e3f5a7b9c24',
};

/** A freezes past its lease, B locks, A tidies up; with the naive client C walks in beside B. */
export function wrongRelease(client: 'naive' | 'reference'): History {
  const tape = new HistoryBuilder('wrong-release', client, ['A', 'B', 'C']);
  const naive = client === 'naive';
  const token = (p: 'A' | 'B' | 'C'): string => (naive ? p : tokens[p]);
  tape.acquire('A', 80, 80.4, token('A'), ttl);
  tape.work('A', 82, 1700);
  tape.fault('freeze', 'A', 120, 1690);
  tape.life('A', 'paused', 121);
  tape.life('A', 'resumed', 1691);
  tape.state(null, null, undefined, 'expired', 1584);
  const b = tape.acquire('B', 126, 1638, token('B'), ttl);
  tape.work('A', 1701, 1902);
  const releaseB = naive ? 2380 : 2390;
  if (naive) {
    const guilty = tape.release('A', 1904, 'redis.del', 1, 'A');
    const c = tape.acquire('C', 1645, 1948, token('C'), ttl);
    tape.work('B', 1956, 2376);
    tape.release('B', releaseB, 'redis.del', 1, 'B');
    tape.work('C', 2392, 2800);
    tape.release('C', 2802, 'redis.del', 0, 'C');
    end(tape, ['A', 'B', 'C'], 2840);
    return tape.verdict(2850, {
      outcome: 'violated',
      expected: true,
      sentence: text('B and C both held `lock:order-42` for 432 ms.', 'B 和 C 同时持有 `lock:order-42`，长达 432 ms。'),
      cause: text(
        "A's `DEL` at 1.90 s removed B's lock: A's own lease had run out 324 ms before.",
        'A 在 1.90 s 的 `DEL` 删掉了 B 的锁：A 自己的租期早在 324 ms 前就到期了。',
      ),
      operations: [b, c],
      guilty,
      line: { file: 'redis-lock/naive.ts', line: 18 },
      interval: { from: 1948.4e6, to: 2380e6 },
    });
  }
  tape.release('A', 1904, 'redis.eval', 0, token('A'));
  tape.acquire('C', 1645, 2432, token('C'), ttl);
  tape.work('B', 1956, 2376);
  tape.release('B', releaseB, 'redis.eval', 1, token('B'));
  tape.work('C', 2436, 2840);
  tape.release('C', 2842, 'redis.eval', 1, token('C'));
  end(tape, ['A', 'B', 'C'], 2870);
  return tape.verdict(2880, {
    outcome: 'holds',
    expected: true,
    sentence: text('Never did two clients hold `lock:order-42` at once.', '`lock:order-42` 从未被两个客户端同时持有。'),
    cause: text(
      "A's release at 1.90 s was refused: the key had B's token.",
      'A 在 1.90 s 的释放被拒绝：key 里是 B 的令牌。',
    ),
    operations: [],
  });
}

/** Three clients in turn. */
export function oneAtATime(): History {
  const tape = new HistoryBuilder('one-at-a-time', 'naive', ['A', 'B', 'C']);
  let at = 82;
  for (const p of ['A', 'B', 'C'] as const) {
    tape.acquire(p, 80, at, p, ttl);
    tape.work(p, at + 2, at + 402);
    tape.release(p, at + 404, 'redis.del', 1, p);
    at += 438;
  }
  end(tape, ['A', 'B', 'C'], 1420);
  return tape.verdict(1430, {
    outcome: 'holds',
    expected: true,
    sentence: text('A, B and C held `lock:order-42` one after the other.', 'A、B、C 先后持有 `lock:order-42`。'),
    operations: [],
  });
}

/** The holder is killed; the other waits for its lease to run out. */
export function crash(): History {
  const tape = new HistoryBuilder('crash', 'reference', ['A', 'B']);
  tape.acquire('A', 80, 80.4, tokens.A, ttl);
  tape.acquire('B', 90, 1612, tokens.B, ttl);
  tape.fault('kill', 'A', 150);
  tape.life('A', 'exit', 152, 'SIGKILL');
  tape.state(null, null, undefined, 'expired', 1582);
  tape.work('B', 1614, 2015);
  tape.release('B', 2016, 'redis.eval', 1, tokens.B);
  end(tape, ['B'], 2040);
  return tape.verdict(2050, {
    outcome: 'holds',
    expected: true,
    sentence: text('B got the lock 1.46 s after A died.', 'A 死后 1.46 s，B 拿到了锁。'),
    operations: [],
  });
}

/** The reply to A's SET is lost; the naive client then waits for itself. */
export function lostReply(): History {
  const tape = new HistoryBuilder('lost-reply', 'naive', ['A']);
  tape.fault('hold', 'A>redis', 70, 190);
  const a = tape.operation('A', 'acquire', [80, 1652.5], {
    args: ttl,
    token: 'A',
    lease: { from: 1652e6, length: ttl * 1e6 },
  });
  const args = ['lock:order-42', 'A', 'PX', ttl, 'NX'];
  tape.operation('A', 'redis.set', [80.2, 186], {
    parent: a,
    args,
    line: 9,
    type: 'info',
    error: 'Connection is closed.',
  });
  tape.state('A', 'A', ttl, 'set', 81);
  tape.fault('sever', 'A>redis', 185, 185.02);
  for (let at = 236; at < 1600; at += 50.6)
    tape.operation('A', 'redis.set', [at, at + 0.4], { parent: a, args, reply: null, line: 9 });
  tape.state(null, null, undefined, 'expired', 1582);
  tape.operation('A', 'redis.set', [1652, 1652.3], { parent: a, args, reply: 'OK', line: 9 });
  tape.state('A', 'A', ttl, 'set', 1652.4);
  tape.work('A', 1654, 2055);
  tape.release('A', 2056, 'redis.del', 1, 'A');
  end(tape, ['A'], 2070);
  return tape.verdict(2080, {
    outcome: 'violated',
    expected: true,
    sentence: text('A waited 1.40 s for a lock that was its own.', 'A 等了 1.40 s，等的却是自己的锁。'),
    cause: text("The reply to A's first `SET` was lost.", 'A 第一次 `SET` 的应答丢失了。'),
    operations: [a],
    line: { file: 'redis-lock/naive.ts', line: 9 },
    interval: { from: 186e6, to: 1582e6 },
  });
}

function end(tape: HistoryBuilder, processes: readonly string[], at: number): void {
  for (const [i, p] of processes.entries()) tape.life(p, 'exit', at + i, 'code 0');
}
