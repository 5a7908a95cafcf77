/** Selects a ZooKeeper client library and opens the first session. */
import type { ZooKeeper } from '../../../common/learner-api/api.ts';
import { closeOnError } from '../../../common/platform/close-resource.ts';
import { within } from '../../../common/platform/timeouts.ts';
import { ZooKeeperClient } from './client.ts';
import type { Library } from './driver.ts';
import { ZooKeeperError } from './errors.ts';
import { javascriptLibrary } from './javascript-driver.ts';
import { nativeLibrary } from './native-driver.ts';

/**
 * Opens a session.
 * @param address The server's 'host:port'.
 * @param sessionTimeout Requested timeout in milliseconds. The server may grant a different value.
 * @param library Defaults to the native library if it was built for this Node version, and otherwise to the JavaScript
 * library.
 * @throws ZooKeeperError 'ConnectionLoss' if no session is established within twice the session timeout.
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
