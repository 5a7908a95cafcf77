/**
 * Explains why a server or pooler that can be reached does not serve the Inspector.
 * Sources: https://www.pgbouncer.org/config.html and https://dev.mysql.com/doc/refman/8.4/en/too-many-connections.html
 */
import type { InspectedKind } from '../../common/protocol/inspector/records.ts';
import { type Text, text } from '../../common/text/text.ts';

export type Explanation = readonly [code: string, cause: Text, next: Text];

export const capacitySignatures = {
  queued: /^QueuedError/,
  poolTimeout: /^08P01 query_wait_timeout/,
  poolerLimit: /^08P01 (no more connections allowed|client connections exceeded)/,
  poolerBackend: /^08P01 .*(server login has been failing|cannot connect to server|server down|server conn crashed)/,
  adminConsole: /^08P01 (invalid command|not allowed)/,
  accountLimit: /^(ER_TOO_MANY_USER_CONNECTIONS|ER_USER_LIMIT_REACHED|53300 too many connections for)/,
  serverLimit: /^(53300|ER_CON_COUNT_ERROR)|ERR max number of clients/,
  notReady: /^(57P03|ReplyError (LOADING|MASTERDOWN))/,
  clusterDown: /^ReplyError CLUSTERDOWN/,
} as const;

export const bypassPooler = text(
  'Attach directly to Postgres to see what holds the connections. In PgBouncer, SHOW POOLS shows whether a pool is full. Without a pooler, check whether the server is overloaded or paused.',
  '请直接连接 Postgres，查看连接被谁占用。在 PgBouncer 中可用 SHOW POOLS 确认连接池是否已满。如果没有使用连接池代理，请检查服务器是否过载或已暂停。',
);

function limitStep(kind: InspectedKind): Text {
  if (kind === 'redis')
    return text('Close unused connections, or raise maxclients.', '请关闭不用的连接，或调大 maxclients。');
  const account = kind === 'postgres' ? text('a superuser', '超级用户') : text('an administrator', '管理员');
  return text(
    `Close unused connections, raise max_connections, or attach as ${account.en}, who can use a reserved connection.`,
    `请关闭不用的连接、调大 max_connections，或以${account['zh-cn']}身份使用预留的连接。`,
  );
}

/** @param server the server's product name and address */
export function capacityExplanations(
  kind: InspectedKind,
  { en, 'zh-cn': zh }: Text,
  address: string,
  detail: string,
): Record<keyof typeof capacitySignatures, Explanation> {
  const accountSetting = kind === 'postgres' ? 'CONNECTION LIMIT' : 'MAX_USER_CONNECTIONS';
  return {
    queued: [
      'pool-timeout',
      text(
        `${en} accepted the login but did not answer a query, as happens when the pool of PgBouncer or another pooler is full.`,
        `${zh}接受了登录，但没有响应查询。PgBouncer 等连接池代理的连接池已满时就会如此。`,
      ),
      bypassPooler,
    ],
    poolTimeout: [
      'pool-timeout',
      text(
        `PgBouncer at ${address} had no server connection to offer (query_wait_timeout): its pool is full, or it cannot reach Postgres.`,
        `PgBouncer（${address}）没有可用的服务端连接（query_wait_timeout）：连接池已满，或它连不上 Postgres。`,
      ),
      text(
        'Attach directly to Postgres to see what holds the connections, or run SHOW POOLS in PgBouncer.',
        '请直接连接 Postgres，查看连接被谁占用，或在 PgBouncer 中执行 SHOW POOLS。',
      ),
    ],
    poolerLimit: [
      'connection-limit',
      text(
        `PgBouncer at ${address} has reached its limit of clients: ${detail}.`,
        `PgBouncer（${address}）的客户端数量已达上限：${detail}。`,
      ),
      text(
        'Attach directly to Postgres, or raise that limit in PgBouncer.',
        '请直接连接 Postgres，或调大 PgBouncer 的这项限制。',
      ),
    ],
    poolerBackend: [
      'unreachable',
      text(
        `PgBouncer at ${address} has no working connection to Postgres: ${detail}.`,
        `PgBouncer（${address}）没有可用的 Postgres 连接：${detail}。`,
      ),
      text("See PgBouncer's log, or attach directly to Postgres.", '请查看 PgBouncer 的日志，或直接连接 Postgres。'),
    ],
    adminConsole: [
      'unsupported-server',
      text(
        `The database "pgbouncer" at ${address} is PgBouncer's admin console, which does not show locks.`,
        `${address} 上的数据库“pgbouncer”是 PgBouncer 的管理控制台，其中看不到锁。`,
      ),
      text(
        "End the URL with your application's database, or attach directly to Postgres.",
        '请在 URL 末尾指定应用的数据库，或直接连接 Postgres。',
      ),
    ],
    accountLimit: [
      'connection-limit',
      text(
        `${en} enforced a limit on this account or database: ${detail}.`,
        `该账号或数据库在 ${zh}上已达到限额：${detail}。`,
      ),
      text(
        `Use another account or database, or ask an administrator to raise the limit, such as ${accountSetting}.`,
        `请改用其他账号或数据库，或让管理员调大限额（例如 ${accountSetting}）。`,
      ),
    ],
    serverLimit: [
      'connection-limit',
      text(`${en} has reached its connection limit: ${detail}.`, `${zh}的连接数已达上限：${detail}。`),
      limitStep(kind),
    ],
    notReady: [
      'server-error',
      text(`${en} is running but does not serve queries: ${detail}.`, `${zh}正在运行，但暂不处理查询：${detail}。`),
      kind === 'postgres'
        ? text(
            'Try again when it has started. If it is a standby with hot_standby off, attach to the primary.',
            '请等它启动完成后重试。如果它是未开启 hot_standby 的备库，请连接主库。',
          )
        : text(
            'Try again when it has loaded its data, or attach to the primary.',
            '请等它加载完数据后重试，或连接主节点。',
          ),
    ],
    clusterDown: [
      'server-error',
      text(`${en} refuses reads because it considers the cluster down.`, `${zh}认为集群已下线，因此拒绝读取。`),
      text(
        'Wait for a failover, or look for a failed primary in CLUSTER NODES.',
        '请等待故障转移，或用 CLUSTER NODES 查找故障的主节点。',
      ),
    ],
  };
}
