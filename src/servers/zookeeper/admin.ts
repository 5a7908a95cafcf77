import { createHash } from 'node:crypto';
import { withResource } from '../../platform/close-resource.ts';
import { retryUntilReady } from '../../platform/timeouts.ts';
import type { ClaimableAdmin, Endpoint } from '../core/admin.ts';
import { readClusterRole } from './cluster-role.ts';
import { ZooKeeperSession } from './connection.ts';
import { claimZooKeeper } from './external/claim.ts';
import { fourLetterWord } from './four-letter-word.ts';
import { observeZooKeeper } from './observer.ts';
import { ignoring, walk } from './stored-data.ts';

function withSession<T>(endpoint: Endpoint, use: (session: ZooKeeperSession) => Promise<T>): Promise<T> {
  return withResource(ZooKeeperSession.open(endpoint), (session) => session.close(), use);
}

async function ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }> {
  // Not more often: each question costs the starting server something.
  const stat = await retryUntilReady(signal, 30, async () => {
    const answer = await fourLetterWord(endpoint, 'srvr');
    // A server that forbids the word serves all the same; one that is not in a quorum yet does not.
    if (/^Zookeeper version|not in the whitelist/m.test(answer)) return answer;
    throw new Error(answer);
  });
  await retryUntilReady(signal, 10, () => withSession(endpoint, (session) => session.children('/')));
  return { version: /^Zookeeper version: ([\d.]+)/m.exec(stat)?.[1] ?? '' };
}

async function paths(session: ZooKeeperSession): Promise<string[]> {
  const found: string[] = [];
  for await (const path of walk(session)) found.push(path);
  return found;
}

async function empty(session: ZooKeeperSession): Promise<void> {
  for (const path of (await paths(session)).reverse()) {
    await session.remove(path).catch(ignoring('NO_NODE', undefined));
  }
}

async function fingerprint(endpoint: Endpoint): Promise<string> {
  return withSession(endpoint, async (session) => {
    const hash = createHash('sha256');
    for (const path of await paths(session)) {
      const { data, stat } = await session.data(path);
      hash.update(JSON.stringify([path, data, stat.ephemeralOwner.toString('hex') !== '0'.repeat(16)]));
    }
    return hash.digest('hex');
  });
}

/** ZooKeeper: the whole tree below `/` but `/zookeeper`. */
export const zooKeeperAdmin: ClaimableAdmin = {
  kind: 'zookeeper',
  ready,
  reset: (endpoint) => withSession(endpoint, empty),
  fingerprint,
  observe: observeZooKeeper,
  standing: readClusterRole,
  claim: claimZooKeeper,
};
