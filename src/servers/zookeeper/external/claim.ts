/**
 * Claims an external ZooKeeper server. The lab owns a znode if the lab's transactions both created it and last modified
 * it.
 */

import { closeOnError } from '../../../common/platform/close-resource.ts';
import type { Claim, Endpoint } from '../../core/admin.ts';
import { ClaimLoss, inUse, notEmpty } from '../../core/external-claim.ts';
import { openRelay } from '../../core/ownership-relay.ts';
import { errorName, ZooKeeperSession } from '../connection.ts';
import { ignoring, markPath, walk } from '../stored-data.ts';
import { writeTap } from './write-tap.ts';

const claimPath = `${markPath}/claim`;
/**
 * The marker node lists the zxids of the lab's writes, so that the lab's znodes can still be identified after a crash.
 * In earlier releases, the marker node was empty.
 */
const ledgerFormat = /^[0-9a-f ]*$/;
/** This limit keeps the zxid list below ZooKeeper's maximum of 1 MB per znode. */
const maxStoredZxids = 50_000;

interface Znode {
  readonly path: string;
  readonly version: number;
  readonly isLabs: boolean;
}

async function* znodes(session: ZooKeeperSession, zxids: ReadonlySet<string>): AsyncGenerator<Znode> {
  for await (const path of walk(session)) {
    const node = await session.data(path).catch(ignoring('NO_NODE', undefined));
    if (!node) continue;
    const { czxid, mzxid, version } = node.stat;
    yield { path, version, isLabs: [czxid, mzxid].every((zxid) => zxids.has(zxid.toString('hex'))) };
  }
}

async function refuseForeignNodes(
  session: ZooKeeperSession,
  endpoint: Endpoint,
  zxids: ReadonlySet<string>,
): Promise<void> {
  for await (const { path, isLabs } of znodes(session, zxids)) {
    if (!isLabs) throw notEmpty('ZooKeeper', endpoint, [path]);
  }
}

/**
 * Deletes the lab's znodes, and returns whether all of them were deleted. A znode is kept if another client has
 * modified it or added a child to it.
 */
async function deleteLabNodes(session: ZooKeeperSession, zxids: ReadonlySet<string>): Promise<boolean> {
  const owned: Znode[] = [];
  for await (const node of znodes(session, zxids)) if (node.isLabs) owned.push(node);
  let complete = true;
  for (const { path, version } of owned.reverse()) {
    await session.remove(path, version).catch((error: unknown) => {
      if (['NOT_EMPTY', 'BAD_VERSION'].includes(errorName(error))) complete = false;
      else if (errorName(error) !== 'NO_NODE') throw error;
    });
  }
  return complete;
}

/** Acquires the claim, and returns the zxids that an earlier window recorded. */
async function acquire(session: ZooKeeperSession, endpoint: Endpoint, owner: string): Promise<Set<string>> {
  const read = async (path: string): Promise<string | undefined> =>
    (await session.data(path).catch(ignoring('NO_NODE', undefined)))?.data;
  const [holder, ledger = ''] = await Promise.all([read(claimPath), read(markPath)]);
  if (holder !== undefined) throw inUse('ZooKeeper', endpoint, holder);
  if (!ledgerFormat.test(ledger)) throw notEmpty('ZooKeeper', endpoint, [markPath]);
  const zxids = new Set(ledger.match(/\S+/g));
  await refuseForeignNodes(session, endpoint, zxids);
  await session.create(markPath, '', 'persistent').catch(ignoring('NODE_EXISTS', undefined));
  const taken = await session.create(claimPath, owner, 'ephemeral').catch(ignoring('NODE_EXISTS', undefined));
  if (!taken) throw inUse('ZooKeeper', endpoint, (await read(claimPath)) ?? '?');
  return zxids;
}

export async function claimZooKeeper(endpoint: Endpoint, owner: string): Promise<Claim> {
  const session = await ZooKeeperSession.open(endpoint);
  const zxids = await closeOnError(acquire(session, endpoint, owner), () => session.close());

  const loss = new ClaimLoss();
  session.onBroken(() => {
    loss.lose('no response');
    void session.close();
  });
  const reset = async (): Promise<void> => {
    await refuseForeignNodes(session, endpoint, zxids);
    if (await deleteLabNodes(session, zxids)) zxids.clear();
    else await refuseForeignNodes(session, endpoint, zxids);
  };
  return {
    endpoint,
    onLost: loss.onLost,
    reset,
    beginRun: async () => {
      await reset();
      const relay = await openRelay(endpoint, () => writeTap(zxids));
      const end = async (): Promise<void> => {
        await relay.close(4000);
        await session.set(markPath, [...zxids].slice(0, maxStoredZxids).join(' '));
      };
      return { address: relay.address, end };
    },
    release: async () => {
      if (!loss.giveUp()) return;
      try {
        const complete = await deleteLabNodes(session, zxids);
        await session.remove(claimPath);
        if (complete) await session.remove(markPath);
      } finally {
        await session.close();
      }
    },
  };
}
