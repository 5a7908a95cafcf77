/**
 * Locates the native ZooKeeper client. The setup scripts compile it locally, because not every Node version has a
 * prebuilt binary.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../files/cache-folder.ts';

/** Version of the `zookeeper` npm package. */
export const addonVersion = '7.3.0';
/**
 * Revision number of the patches in `scripts/setup/zookeeper-addon.ts`. Increment this number whenever the patches
 * change, so that the addon is rebuilt in a new folder.
 */
const patchRevision = 2;

/**
 * Returns the installation folder for the running Node version, because an addon supports only one ABI. The folder may
 * not exist.
 */
export function addonFolder(): string {
  const { platform, arch, versions } = process;
  return join(
    cacheFolder(),
    'zookeeper',
    `${addonVersion}-mend${patchRevision}-${platform}-${arch}-abi${versions.modules}`,
  );
}

/** Returns the path of the installed package, or undefined if it has not been built for this Node version. */
export function addonPackage(): string | undefined {
  const dir = join(addonFolder(), 'node_modules', 'zookeeper');
  return existsSync(dir) ? dir : undefined;
}
