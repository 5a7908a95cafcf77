/**
 * A worker thread that monitors user code when external monitoring is unavailable. The worker reports when the main
 * thread is blocked, for example by a breakpoint or an infinite loop. The worker also kills the client if it exceeds
 * the memory limit or if the lab process exits.
 */
import { Socket } from 'node:net';
import { workerData } from 'node:worker_threads';
import { HealthCheck, sampleInterval } from '../../common/platform/processes/health-check.ts';
import { controlLine } from '../../common/protocol/client-control-channel.ts';

/** `shared[0]` is 1 while the process is frozen. `shared[1]` is the main thread's heartbeat counter. */
const { shared, descriptor } = workerData as { shared: Int32Array; descriptor: number };
const memoryUsage = process.memoryUsage.rss;

const channel = new Socket({ fd: descriptor, readable: true, writable: true });
channel.resume();
const end = (): boolean => process.kill(process.pid, 'SIGKILL');
// Kill this process when the lab process exits. The main thread may be blocked, in which case only this thread can
// terminate the client.
for (const event of ['end', 'close', 'error']) channel.once(event, end);

const watch = new HealthCheck((line) => channel.write(`${line}\n`, line === controlLine.memory ? end : undefined));
setInterval(() => watch.sample(Atomics.load(shared, 1), Atomics.load(shared, 0) === 1, memoryUsage()), sampleInterval);
