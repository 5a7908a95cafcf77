/** Where the native client of ZooKeeper is: made on the machine by the project's scripts, as there is no build of it for every Node. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from '../files/cache-folder.ts';

/** Of the package `zookeeper` on npm. */
export const addonVersion = '7.3.0';
/** Grows with each change to our mends of it (`scripts/setup/zookeeper-addon.ts`), and makes another folder. */
const mend = 2;

/** The folder that it is installed in, for the Node that runs this: an addon fits one ABI. It need not exist. */
export function addonFolder(): string {
  const { platform, arch, versions } = process;
  return join(cacheFolder(), 'zookeeper', `${addonVersion}-mend${mend}-${platform}-${arch}-abi${versions.modules}`);
}

/** The package in that folder; undefined when it was not made for this Node. */
export function addonPackage(): string | undefined {
  const dir = join(addonFolder(), 'node_modules', 'zookeeper');
  return existsSync(dir) ? dir : undefined;
}
