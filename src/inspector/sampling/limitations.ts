/** Describes what sampling cannot detect on an attached server, even with full privileges. */
import type { InspectedKind, InspectedProtocol } from '../../common/protocol/inspector/records.ts';
import { protocolOf } from '../../common/servers/server-kinds.ts';
import { text } from '../../common/text/text.ts';
import type { Limitation } from '../../servers/core/sampler.ts';

const byKind: Record<InspectedProtocol, readonly Limitation[]> = {
  redis: [
    {
      code: 'token-only',
      text: text(
        "Redis stores only a holder's token, not which client acquired the lock or when.",
        'Redis 只保存持有者的令牌，不记录加锁的客户端和时间。',
      ),
    },
    {
      code: 'no-waiters',
      text: text(
        'Clients that poll for a Redis lock are not shown as waiters. Only Redisson waiters can be inferred, and the threads of one process usually count as one waiter.',
        '看不到正在重试加锁的 Redis 客户端，只能推断 Redisson 的等待者，且同一进程的多个线程通常只计为一个。',
      ),
    },
    {
      code: 'by-name',
      text: text(
        'Except for Redisson locks, locks are recognized mainly by their names. Add a lock key pattern if one is missing.',
        '除 Redisson 锁外，主要根据键名识别锁。如有遗漏，请添加锁键匹配模式。',
      ),
    },
  ],
  zookeeper: [
    {
      code: 'token-only',
      text: text(
        'Holders and waiters are identified only by their session ID and node.',
        '只能通过会话 ID 和节点识别持有者与等待者。',
      ),
    },
    {
      code: 'no-waiters',
      text: text(
        'Only waiters that create a node in a queue are shown. Clients that watch or retry a single node are not.',
        '只显示在队列中创建了节点的等待者，看不到监听或重试单个节点的客户端。',
      ),
    },
    {
      code: 'by-name',
      text: text(
        'Locks are recognized by their paths. Add a lock key pattern if one is missing.',
        '根据路径识别锁。如有遗漏，请添加锁键匹配模式。',
      ),
    },
  ],
  postgres: [
    {
      code: 'latest-statement',
      text: text(
        'Each sample shows only the latest statement of a transaction.',
        '每次采样只能看到事务最近的一条语句。',
      ),
    },
  ],
  mariadb: [],
};

export function attachLimitations(kind: InspectedKind, intervalMs: number): Limitation[] {
  const sampling = text(
    `The server is sampled at most every ${intervalMs} ms. Locks and transactions that begin and end between samples are missed.`,
    `最快每 ${intervalMs} 毫秒采样一次，在两次采样之间开始并结束的锁和事务不会显示。`,
  );
  return [{ code: 'sampling', text: sampling }, ...byKind[protocolOf(kind)]];
}

export function incompleteScan(limitMs: number): Limitation {
  const seconds = limitMs / 1000;
  return {
    code: 'incomplete-scan',
    text: text(
      `The scan did not finish within ${seconds} s because the server is large or busy, so locks may be missing. Run without --once to scan the whole server.`,
      `服务器数据量大或负载高，扫描未能在 ${seconds} 秒内完成，可能遗漏部分锁。去掉 --once 可扫描整台服务器。`,
    ),
  };
}

export const unverifiedServer: Limitation = {
  code: 'tls-unverified',
  text: text(
    "The server's identity is not verified. Set sslmode=verify-full in the URL to require TLS with a trusted certificate.",
    '未验证服务器身份。在 URL 中设置 sslmode=verify-full 可强制使用 TLS 并校验证书。',
  ),
};
