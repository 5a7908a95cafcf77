/** Polls for server state when change notifications are not available. */
import { setTimeout as delay } from 'node:timers/promises';
import { NoResponseError, retryUntilReady } from '../../common/platform/timeouts.ts';
import type { ConnectionListener, Observation } from './admin.ts';
import { reconnectPauseMs, reconnectTimeoutMs } from './reconnecting-observer.ts';

/** Milliseconds between reads. */
const pause = 100;
/**
 * The number of consecutive failed reads before the connection is reported as lost. One failure is tolerated, because
 * the next read opens a new connection.
 */
const failuresUntilLost = 2;

/**
 * Retries `read` until it succeeds. The `read` callback must reconnect if its connection has been lost.
 * @throws NoResponseError if the server stays unreachable.
 * @throws the error from `read` if the signal has been aborted.
 */
export async function readWithRetries(read: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
  try {
    await retryUntilReady(reconnectTimeoutMs, reconnectPauseMs, read, (error) => signal.aborted && error);
  } catch (error) {
    throw signal.aborted ? error : new NoResponseError(String(error));
  }
}

/**
 * Calls `read` repeatedly until the signal is aborted, waiting `ms` milliseconds before each call. Errors are ignored,
 * because a frozen or busy server may recover.
 */
export async function repeatUntilAborted(signal: AbortSignal, ms: number, read: () => Promise<void>): Promise<void> {
  while (!signal.aborted) {
    await delay(ms, undefined, { signal }).catch(() => {});
    if (!signal.aborted) await read().catch(() => {});
  }
}

/**
 * Calls `read` immediately and then periodically. Reads never overlap.
 * @throws if the first read fails.
 */
export async function poll(
  read: (signal: AbortSignal) => Promise<void>,
  onConnection?: ConnectionListener,
): Promise<Observation> {
  const closing = new AbortController();
  const { signal } = closing;
  let last: Promise<unknown> = Promise.resolve();
  let failures = 0;
  const refresh = (): Promise<void> => {
    const reading = last.then(() => read(signal));
    last = reading.then(
      () => {
        if (failures >= failuresUntilLost && !signal.aborted) onConnection?.('restored');
        failures = 0;
      },
      () => {
        if (++failures === failuresUntilLost && !signal.aborted) onConnection?.('lost');
      },
    );
    return reading;
  };
  await refresh();
  const following = repeatUntilAborted(signal, pause, refresh);
  return {
    refresh: () => readWithRetries(refresh, signal),
    async close() {
      closing.abort();
      await following;
    },
  };
}
