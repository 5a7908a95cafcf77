/** Synthetic histories of the `redis-lock` lab for panel tests. */
import type { History } from '../../../src/common/protocol/history.ts';
import { text } from '../../../src/common/text/text.ts';
import { HistoryBuilder } from '../histories/history-builder.ts';

const ttl = 1500;
const tokens = {
  A: '7c1be0a94d52f3aa61d0c8e2b7f15a9e03d4b6c1',
  B: '9f3ac07be11d48a2b35c6d7e8f90a1b2c3d4e5e1',
  C: 'e80d4f6a2b9c1375de0f8a6b4c2d1e3f5a7b9c24',
};

/**
 * Builds a run in which client A's lease expires while A is frozen. Client B acquires the lock, and then client A calls
 * `release`. The naive implementation deletes B's key, which lets client C acquire the lock while B still holds it.
 */
export function wrongRelease(client: 'naive' | 'reference'): History {
  const builder = new HistoryBuilder('wrong-release', client, ['A', 'B', 'C']);
  const naive = client === 'naive';
  const token = (p: 'A' | 'B' | 'C'): string => (naive ? p : tokens[p]);
  builder.acquire('A', 80, 80.4, token('A'), ttl);
  builder.work('A', 82, 1700);
  builder.fault('freeze', 'A', 120, 1690);
  builder.life('A', 'paused', 121);
  builder.life('A', 'resumed', 1691);
  builder.state(null, null, undefined, 'expired', 1584);
  const b = builder.acquire('B', 126, 1638, token('B'), ttl);
  builder.work('A', 1701, 1902);
  const releaseB = naive ? 2380 : 2390;
  if (naive) {
    const guilty = builder.release('A', 1904, 'redis.del', 1, 'A');
    const c = builder.acquire('C', 1645, 1948, token('C'), ttl);
    builder.work('B', 1956, 2376);
    builder.release('B', releaseB, 'redis.del', 1, 'B');
    builder.work('C', 2392, 2800);
    builder.release('C', 2802, 'redis.del', 0, 'C');
    end(builder, ['A', 'B', 'C'], 2840);
    return builder.verdict(2850, {
      outcome: 'violated',
      expected: true,
      sentence: text('B and C both held `lock:order-42` for 432 ms.', 'B 和 C 同时持有 `lock:order-42`，长达 432 ms。'),
      cause: text(
        "A's `DEL` at 1.90 s removed B's lock. A's own lease had expired 324 ms earlier.",
        'A 在 1.90 s 的 `DEL` 删掉了 B 的锁：A 自己的租约早在 324 ms 前就到期了。',
      ),
      operations: [b, c],
      guilty,
      line: { file: 'redis-lock/naive.ts', line: 18 },
      interval: { from: 1948.4e6, to: 2380e6 },
    });
  }
  builder.release('A', 1904, 'redis.eval', 0, token('A'));
  builder.acquire('C', 1645, 2432, token('C'), ttl);
  builder.work('B', 1956, 2376);
  builder.release('B', releaseB, 'redis.eval', 1, token('B'));
  builder.work('C', 2436, 2840);
  builder.release('C', 2842, 'redis.eval', 1, token('C'));
  end(builder, ['A', 'B', 'C'], 2870);
  return builder.verdict(2880, {
    outcome: 'holds',
    expected: true,
    sentence: text(
      'No two clients held `lock:order-42` at the same time.',
      '`lock:order-42` 从未被两个客户端同时持有。',
    ),
    cause: text(
      "A's release at 1.90 s was rejected because the key had B's token.",
      'A 在 1.90 s 的释放被拒绝：key 里是 B 的令牌。',
    ),
    operations: [],
  });
}

/** Builds a run in which three clients acquire and release the lock one after another. */
export function oneAtATime(): History {
  const builder = new HistoryBuilder('one-at-a-time', 'naive', ['A', 'B', 'C']);
  let at = 82;
  for (const p of ['A', 'B', 'C'] as const) {
    builder.acquire(p, 80, at, p, ttl);
    builder.work(p, at + 2, at + 402);
    builder.release(p, at + 404, 'redis.del', 1, p);
    at += 438;
  }
  end(builder, ['A', 'B', 'C'], 1420);
  return builder.verdict(1430, {
    outcome: 'holds',
    expected: true,
    sentence: text('A, B and C held `lock:order-42` one after the other.', 'A、B、C 先后持有 `lock:order-42`。'),
    operations: [],
  });
}

/** Builds a run in which A is killed while holding the lock, and B waits for the lease to expire. */
export function crash(): History {
  const builder = new HistoryBuilder('crash', 'reference', ['A', 'B']);
  builder.acquire('A', 80, 80.4, tokens.A, ttl);
  builder.acquire('B', 90, 1612, tokens.B, ttl);
  builder.fault('kill', 'A', 150);
  builder.life('A', 'exit', 152, 'SIGKILL');
  builder.state(null, null, undefined, 'expired', 1582);
  builder.work('B', 1614, 2015);
  builder.release('B', 2016, 'redis.eval', 1, tokens.B);
  end(builder, ['B'], 2040);
  return builder.verdict(2050, {
    outcome: 'holds',
    expected: true,
    sentence: text('B acquired the lock 1.46 s after A crashed.', 'A 宕机 1.46 s 后，B 拿到了锁。'),
    operations: [],
  });
}

/** Builds a run in which the response to A's SET is lost, so the naive client waits for its own lock. */
export function lostReply(): History {
  const builder = new HistoryBuilder('lost-reply', 'naive', ['A']);
  builder.fault('hold', 'A>redis', 70, 190);
  const a = builder.operation('A', 'acquire', [80, 1652.5], {
    args: ttl,
    token: 'A',
    lease: { from: 1652e6, length: ttl * 1e6 },
  });
  const args = ['lock:order-42', 'A', 'PX', ttl, 'NX'];
  builder.operation('A', 'redis.set', [80.2, 186], {
    parent: a,
    args,
    line: 9,
    type: 'info',
    error: 'Connection is closed.',
  });
  builder.state('A', 'A', ttl, 'set', 81);
  builder.fault('sever', 'A>redis', 185, 185.02);
  for (let at = 236; at < 1600; at += 50.6)
    builder.operation('A', 'redis.set', [at, at + 0.4], { parent: a, args, reply: null, line: 9 });
  builder.state(null, null, undefined, 'expired', 1582);
  builder.operation('A', 'redis.set', [1652, 1652.3], { parent: a, args, reply: 'OK', line: 9 });
  builder.state('A', 'A', ttl, 'set', 1652.4);
  builder.work('A', 1654, 2055);
  builder.release('A', 2056, 'redis.del', 1, 'A');
  end(builder, ['A'], 2070);
  return builder.verdict(2080, {
    outcome: 'violated',
    expected: true,
    sentence: text('A waited 1.40 s for a lock it already held.', 'A 等了 1.40 s，等的却是自己的锁。'),
    cause: text("The response to A's first `SET` was lost.", 'A 第一次 `SET` 的响应丢失了。'),
    operations: [a],
    line: { file: 'redis-lock/naive.ts', line: 9 },
    interval: { from: 186e6, to: 1582e6 },
  });
}

function end(builder: HistoryBuilder, processes: readonly string[], at: number): void {
  for (const [i, p] of processes.entries()) builder.life(p, 'exit', at + i, 'code 0');
}
