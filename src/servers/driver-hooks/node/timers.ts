/** Reports the program's timers, and moves its jobs forward. See ../timer-channel.ts. */
import { never } from '../timer-channel.ts';
import { stackFrames } from './capture.ts';
import { clock, hookClocks } from './clock-reads.ts';
import { safely } from './patch.ts';
import { currentActivity } from './request-context.ts';
import { isLibrary } from './source-position.ts';

/** Node has no public way to read or change when a timer is due. */
interface Timer extends NodeJS.Timeout {
  readonly _destroyed: boolean;
  readonly _idleStart: number;
  _idleTimeout: number;
}

const timerInternals = /^node:(internal\/)?(abort_controller|async_hooks|timers|util)/;
/** Node itself and the pools use timers only to close connections, and amqplib to keep them open. */
const housekeeping = /^node:|node_modules[\\/](pg-pool|mysql2|tarn|sequelize-pool|undici|amqplib)[\\/]/;
const schedulers = /node_modules[\\/]@nestjs[\\/]schedule[\\/]/;
/** The resources that wait for something outside the process. Any other is unfinished work, such as a child process. */
const passive = /^(TCP|Pipe|TTY|UDP|Signal|FSEvent|StatWatcher|Timeout|Immediate)/;

// A test framework may replace these later.
const [startTimer, soon] = [setTimeout, setImmediate];
/** Each timer that may be pending, with whether it is a job's. */
const timers = new Map<Timer, boolean>();
/** The shortened delay of each timer that has been moved, which applies until the timer starts again. */
const moved = new WeakMap<Timer, Pick<Timer, '_idleStart' | '_idleTimeout'>>();
let purgeAt = 1000;
let asked = { at: 0, cpu: 0 };

function purge(): void {
  for (const timer of timers.keys()) if (timer._destroyed) timers.delete(timer);
  purgeAt = 1000 + 2 * timers.size;
}

function track(timer: Timer): void {
  const files = stackFrames(track).map((frame) => frame.getFileName());
  const caller = files.find((file) => file && file !== __filename && !timerInternals.test(file));
  if (!caller || housekeeping.test(caller)) return;
  timers.set(timer, !currentActivity() && (!isLibrary(caller) || schedulers.test(caller)));
  if (timers.size > purgeAt) purge();
}

/** Starts a timer that belongs to the hooks, and not to the program that has called them. */
export function startOwnTimer(action: () => void, ms: number): void {
  timers.delete(startTimer(action, ms).unref() as Timer);
}

/** Other threads, such as those that hash a password, show only in the CPU time. */
function isWorking(): boolean {
  const { user, system } = process.cpuUsage();
  const previous = asked;
  asked = { at: performance.now(), cpu: (user + system) / 1000 };
  const isComputing = asked.cpu - previous.cpu > (asked.at - previous.at) / 2;
  return isComputing || !process.getActiveResourcesInfo().every((type) => passive.test(type));
}

function advance(ms: number): string {
  if (ms !== 0) clock.isWatched = ms > 0;
  purge();
  const probe = startTimer(() => {}) as Timer;
  const now = probe._idleStart;
  probe.close();
  let [job, other] = [never, isWorking() ? 0 : never];
  for (const [timer, isJob] of timers) {
    const { _idleStart: start, _idleTimeout: period } = timer;
    const delay = moved.get(timer)?._idleStart === start ? (moved.get(timer)?._idleTimeout ?? 0) : period;
    const left = Math.max(1, start + delay - now - (isJob ? ms : 0));
    if (isJob) job = Math.min(job, left);
    else other = Math.min(other, left);
    if (!isJob || ms <= 0) continue;
    Object.assign(timer, { _idleTimeout: left }).refresh();
    moved.set(timer, { _idleStart: timer._idleStart, _idleTimeout: left });
    // The program's own call to `refresh` must still get the whole period.
    timer._idleTimeout = period;
  }
  return `${Math.ceil(job)} ${Math.floor(other)} ${Number(clock.wasRead)}`;
}

/** Returns a function that starts to answer. A launcher, such as npm, loads no driver and must not answer. */
export function hookTimers(port: number): () => void {
  (require('node:async_hooks') as typeof import('node:async_hooks'))
    .createHook({ init: (_id, type, _trigger, timer) => type === 'Timeout' && safely(() => track(timer as Timer)) })
    .enable();
  hookClocks();
  return () => {
    const { connect } = require('node:net') as typeof import('node:net');
    const { createInterface } = require('node:readline') as typeof import('node:readline');
    const socket = connect({ port, host: '127.0.0.1', noDelay: true }).unref();
    createInterface(socket)
      .on('error', () => {})
      // The data that arrived with the question is handled first.
      .on('line', (ms) => soon(() => socket.write(`${safely(() => advance(Number(ms)))}\n`)));
  };
}
