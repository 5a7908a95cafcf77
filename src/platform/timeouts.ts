/** Timeouts, cancellation and retries for promises. */
import { setTimeout as delay } from 'node:timers/promises';

/** A server has not answered the lab in time. By the name that `AbortSignal.timeout` has for it. */
export class NoResponseError extends Error {
  override readonly name = 'TimeoutError';

  constructor(message = 'no answer') {
    super(message);
  }
}

/**
 * The promise's outcome, or a rejection with `late()` after `ms` milliseconds, or with the signal's reason when it aborts.
 * The promise itself is not stopped; what it rejects with later is ignored.
 */
export async function within<T>(
  ms: number,
  promise: Promise<T>,
  late: () => Error = () => new NoResponseError(),
  signal?: AbortSignal,
): Promise<T> {
  const over = new AbortController();
  const timer = setTimeout(() => over.abort(late()), ms);
  try {
    return await unlessAborted(signal ? AbortSignal.any([over.signal, signal]) : over.signal, promise);
  } finally {
    clearTimeout(timer);
  }
}

/** The promise's outcome, or a rejection with the signal's reason as soon as it aborts. */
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

/**
 * Makes attempts, `pause` milliseconds apart, until one resolves. There is no event to wait for when a foreign server
 * becomes ready, so it has to be asked.
 * @param fatal returns the error to throw for a failure that retrying cannot fix
 * @throws the signal's reason when it aborts
 */
export async function retryUntilReady<T>(
  signal: AbortSignal,
  pause: number,
  attempt: () => Promise<T>,
  fatal?: (error: NodeJS.ErrnoException) => Error | false,
): Promise<T> {
  for (;;) {
    signal.throwIfAborted();
    try {
      return await unlessAborted(signal, attempt());
    } catch (error) {
      signal.throwIfAborted();
      const failure = error instanceof Error && fatal?.(error);
      if (failure) throw failure;
    }
    try {
      await delay(pause, undefined, { signal });
    } catch {
      throw signal.reason;
    }
  }
}
