import { join } from 'node:path';

/** The checkout. */
export const root: string = join(import.meta.dirname, '..', '..');

/** The packaged extension. */
export const vsixFile: string = join(root, 'out', 'distributed-lab.vsix');
