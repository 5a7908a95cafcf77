/** Lists the znodes of a server. */
import { claimMark } from '../core/external-claim.ts';
import { errorName, type ZooKeeperSession } from './connection.ts';

export const markPath = `/${claimMark}`;

/** Yields every path except ZooKeeper's own and the claim's, parents before children. */
export async function* walk(session: ZooKeeperSession, parent = ''): AsyncGenerator<string> {
  const names = await session.children(parent || '/').catch(ignoring('NO_NODE', [] as string[]));
  for (const path of names.sort().map((name) => `${parent}/${name}`)) {
    if (path === '/zookeeper' || path === markPath) continue;
    yield path;
    yield* walk(session, path);
  }
}

/** For `catch`: returns `value` instead of an error with this name. */
export function ignoring<T>(name: string, value: T): (error: unknown) => T {
  return (error) => {
    if (errorName(error) === name) return value;
    throw error;
  };
}
