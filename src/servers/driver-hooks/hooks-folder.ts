import { chmod, mkdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { cacheFolder } from '../../common/platform/files/cache-folder.ts';

/** Creates and returns the folder in which the hooks are installed. It is also the channel of the user's sandboxes. */
export async function openHooksFolder(cache: string = cacheFolder()): Promise<string> {
  const folder = resolve(cache, 'source-lines');
  await mkdir(folder, { recursive: true });
  // Restrict the folder to the current user, because any hook that can access the folder is trusted.
  await chmod(folder, 0o700);
  return folder;
}
