/** Started by cleanup-watcher.ts when the owner of a record has exited without cleaning up. */
import { setTimeout as delay } from 'node:timers/promises';
import { isDead } from '../../platform/processes/process-identity.ts';
import { sweep } from './sweep.ts';

const [record = '', pid, start = ''] = process.argv.slice(2);
setTimeout(() => process.exit(1), 60_000).unref();
// The kernel closes the owner's pipes shortly before the owner disappears.
for (let left = 100; left > 0 && !(await isDead({ pid: Number(pid), start })); left--) await delay(100);
await sweep(undefined, [record]);
