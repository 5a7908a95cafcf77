/**
 * Loads the native ZooKeeper client. The setup scripts compile it locally, because not every Node version has a
 * prebuilt binary.
 */
import { createRequire } from 'node:module';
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

/** Returns the path of the `zookeeper` package in an installation folder. */
export function addonPackage(folder: string): string {
  return join(folder, 'node_modules', 'zookeeper');
}

/**
 * Returns the package's exports, or undefined if the addon is missing or does not load. For example, a shared home
 * folder may contain an addon that was built on another system.
 */
export function loadAddon(): unknown {
  try {
    return createRequire(import.meta.url)(addonPackage(addonFolder()));
  } catch {
    return undefined;
  }
}
