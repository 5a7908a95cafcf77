/**
 * Entry point of the cleanup process. The watcher in cleanup-watcher.ts runs this script when the watched process exits
 * without releasing its resources.
 */
import { isDead } from '../../../common/platform/processes/process-identity.ts';
import { until } from '../../../common/platform/timeouts.ts';
import { sweep } from './sweep.ts';

const [record = '', pid, start = ''] = process.argv.slice(2);
setTimeout(() => process.exit(1), 60_000).unref();
// Wait for the owner process to finish exiting. It can still appear alive briefly after the kernel closes its pipes.
await until(() => isDead({ pid: Number(pid), start }), { pause: 100, limit: 10_000 });
await sweep(undefined, [record]);
