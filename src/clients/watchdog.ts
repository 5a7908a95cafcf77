/**
 * A worker thread beside code that is not ours, where the lab process cannot watch it from outside. It
 * still runs when the main thread is stopped at a breakpoint or in an endless loop: it tells when that stands still, ends the
 * process when it eats up the machine's memory, and when the lab process is gone.
 */
import { Socket } from 'node:net';
import { workerData } from 'node:worker_threads';
import { HealthCheck, sampleInterval } from '../platform/processes/health-check.ts';
import { controlLine } from '../protocol/client-control-channel.ts';

/** `shared[0]`: 1 while frozen. `shared[1]`: grows with each turn of the main thread. */
const { shared, descriptor } = workerData as { shared: Int32Array; descriptor: number };
const memoryUsage = process.memoryUsage.rss;

const channel = new Socket({ fd: descriptor, readable: true, writable: true });
channel.resume();
const end = (): boolean => process.kill(process.pid, 'SIGKILL');
// The lab process is gone: nobody else could end a client whose main thread does not listen.
for (const event of ['end', 'close', 'error']) channel.once(event, end);

const watch = new HealthCheck((line) => channel.write(`${line}\n`, line === controlLine.memory ? end : undefined));
setInterval(() => watch.sample(Atomics.load(shared, 1), Atomics.load(shared, 0) === 1, memoryUsage()), sampleInterval);
