/** Lists the znodes of a server. */
import { claimMark } from '../core/external-claim.ts';
import { errorName, type ZooKeeperSession } from './connection.ts';

export const markPath = `/${claimMark}`;

/** Yields every path except ZooKeeper's system nodes and the claim nodes, parents before children. */
export async function* walk(session: ZooKeeperSession, parent = ''): AsyncGenerator<string> {
  const names = await session.children(parent || '/').catch(ignoring('NO_NODE', [] as string[]));
  for (const path of names.sort().map((name) => `${parent}/${name}`)) {
    if (path === '/zookeeper' || path === markPath) continue;
    yield path;
    yield* walk(session, path);
  }
}

/** Returns a `catch` handler that replaces an error of the given name with `value`. */
export function ignoring<T>(name: string, value: T): (error: unknown) => T {
  return (error) => {
    if (errorName(error) === name) return value;
    throw error;
  };
}
