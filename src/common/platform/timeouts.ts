/** Timeouts, cancellation, polling and retries for promises. */
import { setTimeout as delay } from 'node:timers/promises';

/** Thrown when a server does not respond in time. It has the same name as the error from `AbortSignal.timeout`. */
export class NoResponseError extends Error {
  override readonly name = 'TimeoutError';

  constructor(message = 'no response') {
    super(message);
  }
}

/**
 * Waits up to `ms` milliseconds for the promise, then rejects with `timeoutError()`. If the signal is aborted first,
 * the call rejects with the abort reason. The underlying work is not canceled, and any error that it throws later is
 * ignored.
 */
export async function within<T>(
  ms: number,
  promise: Promise<T>,
  timeoutError: () => Error = () => new NoResponseError(),
  signal?: AbortSignal,
): Promise<T> {
  const deadline = new AbortController();
  const timer = setTimeout(() => deadline.abort(timeoutError()), ms);
  try {
    return await unlessAborted(signal ? AbortSignal.any([deadline.signal, signal]) : deadline.signal, promise);
  } finally {
    clearTimeout(timer);
  }
}

/** Waits for the promise, but rejects with the signal's reason as soon as the signal is aborted. */
export async function unlessAborted<T>(signal: AbortSignal, promise: Promise<T>): Promise<T> {
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const abort = (): void => reject(signal.reason);
  signal.addEventListener('abort', abort, { once: true });
  promise.catch(() => {});
  try {
    signal.throwIfAborted();
    return await Promise.race([promise, aborted]);
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

/** All times are in milliseconds. */
export interface Polling {
  readonly pause: number;
  /** By default, there is no limit. */
  readonly limit?: number;
  readonly signal?: AbortSignal;
}

/**
 * Calls `check` until its result is truthy, and returns that result. Returns undefined if a check fails after the limit.
 * @throws the error of `check`, or the signal's reason as soon as the signal is aborted.
 */
export async function until<T>(
  check: () => T | Promise<T>,
  { pause, limit = Number.POSITIVE_INFINITY, signal }: Polling,
): Promise<T | undefined> {
  const deadline = performance.now() + limit;
  for (;;) {
    signal?.throwIfAborted();
    const result = await (signal ? unlessAborted(signal, Promise.resolve(check())) : check());
    if (result) return result;
    if (performance.now() >= deadline) return undefined;
    await delay(pause, undefined, { signal }).catch(() => {});
  }
}

/**
 * Retries until an attempt succeeds, waiting `pause` milliseconds between attempts. Servers have to be polled, because
 * they emit no event when they become ready.
 * @param end a signal, or a time limit in milliseconds
 * @param fatal returns the error to throw for a failure that retrying cannot fix
 * @throws the signal's reason if it is aborted, or the last failure at the time limit.
 */
export async function retryUntilReady<T>(
  end: AbortSignal | number,
  pause: number,
  attempt: () => Promise<T>,
  fatal?: (error: NodeJS.ErrnoException) => Error | false,
): Promise<T> {
  let lastError: unknown;
  const tryOnce = async (): Promise<[T] | undefined> => {
    try {
      return [await attempt()];
    } catch (error) {
      lastError = error;
      const failure = error instanceof Error && fatal?.(error);
      if (failure) throw failure;
    }
  };
  const success = await until(tryOnce, typeof end === 'number' ? { pause, limit: end } : { pause, signal: end });
  if (!success) throw lastError;
  return success[0];
}
