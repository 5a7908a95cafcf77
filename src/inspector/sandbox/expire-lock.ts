/** Forces a lock to expire by ending its lease or its holder's session, as a timeout would. */

import type { LockRecord } from '../../common/protocol/inspector/records.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { withPostgres } from '../../servers/postgres/connection.ts';
import { withRedis } from '../../servers/redis/connection.ts';
import { endSession } from '../../servers/zookeeper/end-session.ts';
import type { SandboxProxy } from '../proxy/proxy.ts';
import type { SandboxServer } from './servers.ts';

/**
 * Expires `lock` on its server.
 * @param begin called just before the lease or session is ended
 * @throws HumanError 'lock-gone' if the lock no longer exists, or 'cannot-expire' if it cannot be forced to expire.
 * @throws the driver's error if the connection fails.
 */
export async function expireLock(
  lock: LockRecord,
  { kind, node: { endpoint } }: SandboxServer,
  proxy: SandboxProxy | undefined,
  begin: () => void,
): Promise<void> {
  if (kind === 'redis') {
    return withRedis(endpoint, async (redis) => {
      await redis.select(lock.database ?? 0);
      if (!(await redis.exists(lock.name))) throw lockGone();
      begin();
      // Expire the key immediately so that the holder has no chance to renew the lease.
      await redis.pexpire(lock.name, 0);
    });
  }
  const sessions = [...new Set(lock.holders.flatMap(({ session }) => session ?? []))];
  if (sessions.length === 0 || lock.expiry === 'never') throw cannotExpire(lock);
  if (kind === 'postgres') {
    return withPostgres(endpoint, async (client) => {
      begin();
      await client.query('SELECT pg_terminate_backend(pid) FROM unnest($1::int[]) AS pid', [sessions]);
    });
  }
  const credentials = sessions.map((session) => {
    const password = proxy?.sessionPassword(session);
    if (!password) throw cannotExpire(lock);
    return { session, password };
  });
  begin();
  await Promise.all(credentials.map(({ session, password }) => endSession(endpoint, session, password)));
}

export function lockGone(): HumanError {
  return new HumanError(
    'lock-gone',
    text('The lock is no longer held.', '该锁已不再被持有。'),
    text('Choose a lock that is currently held.', '请选择当前被持有的锁。'),
  );
}

function cannotExpire({ name }: LockRecord): HumanError {
  return new HumanError(
    'cannot-expire',
    text(
      `The lock ${name} has no lease or session that the sandbox can end.`,
      `锁 ${name} 没有可由沙箱结束的租约或会话。`,
    ),
    text(
      'Use a client to delete its node, or to commit or roll back the prepared transaction that holds it.',
      '请用客户端删除它的节点，或者提交或回滚持有它的已准备事务。',
    ),
  );
}
