/**
 * Makes Node's clocks and timers follow skipped time. Each replacement checks its caller, so the tracer, the drivers and
 * Node itself keep real timers and real monotonic clocks.
 */
import { syncBuiltinESMExports } from 'node:module';
import timers, { type TimerOptions } from 'node:timers';
import promises from 'node:timers/promises';
import { promisify } from 'node:util';
import { clientSourceFile } from '../../../common/platform/node/stack-trace.ts';
import { skippedTime } from '../../../servers/instrumentation/skipped-time.ts';
import { addSkippedTimeToDate } from '../clock-skew.ts';
import { SkippableTimer } from './timers.ts';

type Callable = (...args: never[]) => unknown;

const realSleep = promises.setTimeout;
const realNanoseconds = process.hrtime.bigint;
const drivers = /[/\\]node_modules[/\\](ioredis|pg|pg-[\w-]+|mysql2|zookeeper|node-zookeeper-client|async)[/\\]/;
const isClientFile = new Map<string, boolean>();
let labsFolder: string | undefined;

/**
 * Installs the replacements, unless they are already installed. They have no effect in runs that do not skip time.
 * @param onClockRead called whenever the client's code reads a clock
 */
export function replaceTimeApis(labs: string, onClockRead: () => void): void {
  const isInstalled = labsFolder !== undefined;
  if (labs !== labsFolder) isClientFile.clear();
  labsFolder = labs;
  if (isInstalled) return;
  replaceClocks(onClockRead);
  replaceTimers();
  syncBuiltinESMExports();
}

function replaceClocks(onRead: () => void): void {
  addSkippedTimeToDate((reader) => {
    if (isCalledByClient(reader)) onRead();
    return skippedTime.total;
  });
  const nanoseconds = (): bigint => {
    onRead();
    return realNanoseconds() + BigInt(skippedTime.total) * 1_000_000n;
  };
  const milliseconds = (): number => {
    onRead();
    return skippedTime.now();
  };
  replace(performance, 'now', milliseconds);
  replace(process, 'uptime', () => milliseconds() / 1000);
  replace(process.hrtime, 'bigint', nanoseconds);
  replace(process, 'hrtime', ([seconds, nanos]: [number, number] = [0, 0]) => {
    const elapsed = nanoseconds() - BigInt(seconds) * 1_000_000_000n - BigInt(nanos);
    return [Number(elapsed / 1_000_000_000n), Number(elapsed % 1_000_000_000n)];
  });
}

function replaceTimers(): void {
  replace(promises, 'setTimeout', sleep);
  replace(promises, 'setInterval', async function* (ms?: number, value?: unknown, options?: TimerOptions) {
    for (;;) yield await sleep(ms, value, options);
  });
  replace(promises.scheduler, 'wait', (ms: number, options?: TimerOptions) => sleep(ms, undefined, options));
  replace(AbortSignal, 'timeout', (ms: number) => {
    const controller = new AbortController();
    const reason = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
    new SkippableTimer(() => controller.abort(reason), ms).unref();
    return controller.signal;
  });
  for (const name of ['setTimeout', 'setInterval'] as const) {
    replace(timers, name, (callback: Callable, ms?: number, ...args: never[]) => {
      if (typeof callback !== 'function') throw new TypeError('The "callback" argument must be of type function.');
      const timer: SkippableTimer = new SkippableTimer(() => callback.apply(timer, args), ms, name === 'setInterval');
      return timer;
    });
    Object.assign(globalThis, { [name]: timers[name] });
  }
  Object.assign(timers.setTimeout, { [promisify.custom]: promises.setTimeout });
  const clearReal = timers.clearTimeout;
  const clear = (handle: NodeJS.Timeout): void => void (SkippableTimer.find(handle)?.close() ?? clearReal(handle));
  for (const owner of [timers, globalThis]) Object.assign(owner, { clearTimeout: clear, clearInterval: clear });
}

function sleep(ms?: number, value?: unknown, { signal, ref = true }: TimerOptions = {}): Promise<unknown> {
  return new Promise((resolve) => {
    const timer = new SkippableTimer(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    }, ms);
    const abort = (): void => {
      timer.close();
      // Let Node create its own AbortError.
      resolve(realSleep(0, value, { signal }));
    };
    if (!ref) timer.unref();
    if (signal?.aborted) abort();
    else signal?.addEventListener('abort', abort, { once: true });
  });
}

/** Replaces a method for calls from the client's code only. */
function replace<Name extends string>(owner: Record<NoInfer<Name>, Callable>, name: Name, forClient: Callable): void {
  const real = owner[name];
  const either: Callable = (...args) => (isCalledByClient(either) ? forClient : real).apply(owner, args);
  owner[name] = Object.assign(either, real);
}

/** Returns whether the caller is the client's code, or a package other than a driver. */
function isCalledByClient(callee: Callable): boolean {
  if (!skippedTime.isEnabled) return false;
  const file = callerOf(callee);
  if (!file || file.startsWith('node:')) return false;
  let isClient = isClientFile.get(file);
  if (isClient === undefined) {
    isClient = isClientPackage(file) || clientSourceFile(file, labsFolder ?? '') !== undefined;
    isClientFile.set(file, isClient);
  }
  return isClient;
}

function isClientPackage(file: string): boolean {
  // Distributed Lab's own bundle can be installed under node_modules, too.
  return /[/\\]node_modules[/\\]/.test(file) && !drivers.test(file) && !file.startsWith(import.meta.dirname);
}

/** Source: https://v8.dev/docs/stack-trace-api#customizing-stack-traces */
function callerOf(callee: Callable): string | undefined {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const trace: { stack?: string } = {};
  // The first frame has no file if it is a built-in function such as Array.prototype.map.
  Error.stackTraceLimit = 2;
  Error.prepareStackTrace = (_error, [first, second]) => first?.getFileName() ?? second?.getFileName();
  try {
    Error.captureStackTrace(trace, callee);
    return trace.stack;
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}
