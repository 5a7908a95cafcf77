/** Handles output streams and shutdown requests for `dlab up` and `dlab inspect`. */
import { EventEmitter } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { exitCodeOf, stopSignals } from '../signals.ts';
import { Output } from './output-stream.ts';

/** How long to wait for pending output to be read after a signal. */
const flushTimeoutMs = 5000;

export interface Invocation {
  readonly stdout: Output;
  readonly stderr: Output;
  /** A signal that is aborted on the first shutdown request. */
  readonly signal: AbortSignal;
  readonly stopped: Promise<void>;
  /** Emits an event for each shutdown request. If standard output is closed, the event is reported as SIGTERM. */
  readonly requests: EventEmitter<{ stop: [NodeJS.Signals] }>;
}

/**
 * Runs `work` and resolves with the exit code. The signal handlers remain installed until `work` finishes, so a second
 * Ctrl+C cannot interrupt cleanup.
 */
export async function invoke(work: (invocation: Invocation) => Promise<number>): Promise<number> {
  const controller = new AbortController();
  const { signal } = controller;
  const stopped = Promise.withResolvers<void>();
  const requests: Invocation['requests'] = new EventEmitter();
  const terminals = [0, 1, 2].filter(isatty);
  let received: NodeJS.Signals | undefined;
  const stop = (name: NodeJS.Signals): void => {
    received ??= name;
    controller.abort();
    stopped.resolve();
    requests.emit('stop', name);
  };
  const stdout = new Output(process.stdout, () => received ?? stop('SIGTERM'));
  const stderr = new Output(process.stderr);
  for (const name of stopSignals) process.on(name, stop);
  try {
    return await work({ stdout, stderr, signal, stopped: stopped.promise, requests });
  } catch (error) {
    if (received && (error as Error).name === 'AbortError') return exitCodeOf(received);
    throw error;
  } finally {
    for (const name of stopSignals) process.off(name, stop);
    const flushed = Promise.all([stdout.flushed(), stderr.flushed()]);
    const timeout = received ? [delay(flushTimeoutMs, false, { ref: false })] : [];
    // Terminate with a signal, because `process.exit` would wait for the blocked write.
    if (!(await Promise.race([flushed, ...timeout]))) process.kill(process.pid, 'SIGTERM');
    // If the terminal has been closed, terminate with a signal. On a normal exit, Node 20 would try to restore the
    // terminal's settings and abort.
    if (process.platform !== 'win32' && !terminals.every(isatty)) process.kill(process.pid, 'SIGHUP');
  }
}
