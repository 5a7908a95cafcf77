import { basename } from 'node:path';

/** Returns false for the files that installing, building or testing a sample or an incident's project creates. */
export const isSampleSource = (path: string): boolean =>
  !['node_modules', 'package-lock.json', 'target', '.distributed-lab'].includes(basename(path));
