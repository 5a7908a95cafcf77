/** Logs in to a Redis server that may turn out to be a Sentinel. */
import type { Redis } from 'ioredis';
import type { Discovery } from '../../common/protocol/inspector/records.ts';
import { errorMessage } from '../../common/text/errors.ts';
import type { SecureEndpoint } from '../core/tls-socket.ts';
import { connectRedis } from './connection.ts';

/** @param info the reply to INFO SERVER */
export function deploymentOf(info: string): Discovery['kind'] | undefined {
  return /^(?:redis|server)_mode:(cluster|sentinel)/m.exec(info)?.[1] as Discovery['kind'] | undefined;
}

/** A Sentinel often has no accounts, and the credentials that it rejects are then meant for its primaries. */
export function logIn({ user, password, ...server }: SecureEndpoint): Promise<Redis> {
  return connectRedis(server, false, async (redis) => {
    if (!user && !password) return;
    try {
      await redis.call('auth', ...(user ? [user] : []), password ?? '');
    } catch (error) {
      const message = errorMessage(error);
      // The server has no password or no user names. The next command fails if it does require a login.
      if (/no password is set|without any password configured|wrong number of arguments/.test(message)) return;
      const info = message.startsWith('WRONGPASS') ? await redis.info('server').catch(() => '') : '';
      if (deploymentOf(info) !== 'sentinel') throw error;
    }
  });
}
