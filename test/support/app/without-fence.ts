import { chmodSync } from 'node:fs';
import { delimiter } from 'node:path';
import type { ScratchFolder } from '../scratch-folder.ts';
import { withEnvironment } from '../with-environment.ts';

/** Runs `work` on a system whose fence fails its probe, because `python3` does not work. */
export async function withoutFence<T>(folder: ScratchFolder, work: () => T): Promise<Awaited<T>> {
  chmodSync(await folder.write('bin/python3', '#!/bin/sh\nexit 1\n'), 0o755);
  return withEnvironment({ PATH: folder.path('bin') + delimiter + process.env.PATH }, work);
}
