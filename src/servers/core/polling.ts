/** Polling, for state that a server does not push. */
import { setTimeout as delay } from 'node:timers/promises';
import { NoResponseError } from '../../platform/timeouts.ts';
import type { ConnectionListener, Observation } from './admin.ts';
import { reconnectPauseMs, reconnectTimeoutMs } from './reconnecting-observer.ts';

/** Between two readings, ms. */
const pause = 100;
/** A single failure only delays a reading: the next one uses a new connection. */
const failuresUntilLost = 2;

/**
 * Retries a read that opens a new connection when the previous one has broken.
 * @throws NoResponseError if the server stays unreachable; the read's own error once the signal has aborted
 */
export async function readWithRetries(read: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
  for (const deadline = performance.now() + reconnectTimeoutMs; ; await delay(reconnectPauseMs)) {
    try {
      await read();
      return;
    } catch (error) {
      if (signal.aborted) throw error;
      if (performance.now() > deadline) throw new NoResponseError(String(error));
    }
  }
}

/** Pauses and reads, until the signal aborts. Failures are ignored, because a frozen or busy server may answer later. */
export async function repeatUntilAborted(signal: AbortSignal, ms: number, read: () => Promise<void>): Promise<void> {
  while (!signal.aborted) {
    await delay(ms, undefined, { signal }).catch(() => {});
    if (!signal.aborted) await read().catch(() => {});
  }
}

/** Reads now and then again and again, one reading after the other. @throws what the first one throws */
export async function poll(
  read: (signal: AbortSignal) => Promise<void>,
  onConnection?: ConnectionListener,
): Promise<Observation> {
  const closing = new AbortController();
  const { signal } = closing;
  let last: Promise<unknown> = Promise.resolve();
  let failures = 0;
  const look = (): Promise<void> => {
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
  await look();
  const following = repeatUntilAborted(signal, pause, look);
  return {
    look: () => readWithRetries(look, signal),
    async close() {
      closing.abort();
      await following;
    },
  };
}
