/** Which of the two libraries speaks to ZooKeeper, and the first session by it. */
import type { ZooKeeper } from '../../../learner-api/api.ts';
import { closeOnError } from '../../../platform/close-resource.ts';
import { within } from '../../../platform/timeouts.ts';
import { ZooKeeperClient } from './client.ts';
import type { Library } from './driver.ts';
import { ZooKeeperError } from './errors.ts';
import { javascriptLibrary } from './javascript-driver.ts';
import { nativeLibrary } from './native-driver.ts';

/**
 * Begins a session.
 * @param address host:port
 * @param sessionTimeout what is asked for, ms; the server may grant another
 * @param library by default the native one where it is made for this Node, else the one in JavaScript
 * @throws ZooKeeperError 'ConnectionLoss' when there is none after twice that time
 */
export async function openZooKeeper(address: string, sessionTimeout: number, library?: Library): Promise<ZooKeeper> {
  const client = new ZooKeeperClient(
    library ?? nativeLibrary() ?? (await javascriptLibrary()),
    address,
    sessionTimeout,
  );
  const { promise: connected, resolve } = Promise.withResolvers<void>();
  const end = client.onState((state) => {
    if (state === 'connected') resolve();
  });
  const inTime = within(2 * sessionTimeout, connected, () => new ZooKeeperError('ConnectionLoss', address));
  await closeOnError(inTime, () => client.close()).finally(end);
  return client;
}
