/** Installs the driver hooks for Node programs and adds them to NODE_OPTIONS. */
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { replaceFile } from '../../common/platform/files/write-atomically.ts';
import { nodePreloadEntry } from '../../common/platform/package-paths.ts';
import { channelVersion } from '../../servers/driver-hooks/channel.ts';
import { preloadBundle } from '../../servers/driver-hooks/node/bundle-options.ts';

async function preloadCode(): Promise<string> {
  if (!nodePreloadEntry.endsWith('.ts')) return readFile(nodePreloadEntry, 'utf8');
  // esbuild is needed only when running from source. Require it at run time to keep it out of the packaged bundles.
  const esbuild = createRequire(nodePreloadEntry)('esbuild') as typeof import('esbuild');
  const { outputFiles } = await esbuild.build({ ...preloadBundle, entryPoints: [nodePreloadEntry], write: false });
  return outputFiles.map(({ text }) => text).join('');
}

/**
 * Copies the preload script into `folder` and returns its path. Node fails to start if the script is missing, so the
 * file is replaced atomically. The file is never deleted, because an open terminal may still need it after the sandbox
 * stops or the extension is upgraded.
 */
export async function installNodePreload(folder: string): Promise<string> {
  const file = join(folder, `node-preload-${channelVersion}.cjs`);
  const [code, installed] = await Promise.all([preloadCode(), readFile(file, 'utf8').catch(() => undefined)]);
  if (code !== installed) await replaceFile(file, code, 0o600);
  return file;
}

/** Adds the preload at the start of NODE_OPTIONS, because another preload may load a driver. */
export function withPreload(nodeOptions: string | undefined, preload: string): string {
  const option = `--require "${preload.replace(/["\\]/g, '\\$&')}"`;
  if (!nodeOptions) return option;
  return nodeOptions.includes(option) ? nodeOptions : `${option} ${nodeOptions}`;
}
