/** Loads the native ZooKeeper driver, which `dlab doctor --build-zookeeper` compiles into the cache folder. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { errorMessage } from '../../text/errors.ts';
import { type Text, text } from '../../text/text.ts';
import { cacheFolder } from '../files/cache-folder.ts';

/** Version of the `zookeeper` npm package. It must match the optional peer dependency in package.json. */
export const addonVersion = '7.3.0';
/**
 * Revision number of the patches in `src/engine/toolchains/zookeeper-addon.ts`. Increment this number whenever the patches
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
    `${addonVersion}-patch${patchRevision}-${platform}-${arch}-abi${versions.modules}`,
  );
}

/** Returns the path of the `zookeeper` package in an installation folder. */
export function addonPackage(folder: string): string {
  return join(folder, 'node_modules', 'zookeeper');
}

interface Addon {
  /** The package's exports, or undefined if clients must use the JavaScript driver. */
  readonly exports?: unknown;
  /** Why the addon is or is not in use. */
  readonly reason: Text;
  readonly needsBuild?: boolean;
}

export function loadAddon(): Addon {
  const variable = 'DISTRIBUTED_LAB_ZOOKEEPER_DRIVER';
  if (process.env[variable] === 'javascript')
    return { reason: text(`${variable} selects it`, `环境变量 ${variable} 指定了它`) };
  const { electron, node } = process.versions;
  const runtime = electron ? `Electron ${electron}` : `Node ${node}`;
  try {
    const exports: unknown = createRequire(import.meta.url)(addonPackage(addonFolder()));
    return { exports, reason: text(`it has been built for ${runtime}`, `它已针对 ${runtime} 编译`) };
  } catch (error) {
    // A shared home folder may contain an addon that was built on another system.
    const [cause] = errorMessage(error).split('\n');
    const reason = existsSync(addonFolder())
      ? text(`the native driver does not load (${cause})`, `原生驱动无法加载（${cause}）`)
      : text(`the native driver has not been built for ${runtime}`, `尚未针对 ${runtime} 编译原生驱动`);
    return { reason, needsBuild: true };
  }
}
