import { createHash } from 'node:crypto';
import { withResource } from '../../common/platform/close-resource.ts';
import { retryUntilReady } from '../../common/platform/timeouts.ts';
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
  // Polling more often would slow down the server's startup.
  const stat = await retryUntilReady(signal, 30, async () => {
    const response = await fourLetterWord(endpoint, 'srvr');
    // Accept a response that says `srvr` is disabled, because that server can still serve clients. Keep waiting if the
    // server has not joined a quorum yet.
    if (/^Zookeeper version|not in the whitelist/m.test(response)) return response;
    throw new Error(response);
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

/** Manages the entire ZooKeeper tree except `/zookeeper` and Distributed Lab's claim nodes. */
export const zooKeeperAdmin: ClaimableAdmin = {
  kind: 'zookeeper',
  ready,
  reset: (endpoint) => withSession(endpoint, empty),
  fingerprint,
  observe: observeZooKeeper,
  standing: readClusterRole,
  claim: claimZooKeeper,
};
