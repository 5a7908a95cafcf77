import { join } from 'node:path';

/** The repository root. */
export const root: string = join(import.meta.dirname, '..', '..');

/** The packaged extension. */
export const vsixFile: string = join(root, 'out', 'distributed-lab.vsix');
