/** Turns Ctrl+C and other termination signals into a graceful shutdown. */
import { constants } from 'node:os';
import { HumanError } from '../common/text/errors.ts';
import { text } from '../common/text/text.ts';

export const stopSignals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/**
 * Signals within this interval are treated as one request. A single Ctrl+C can arrive twice: once from the terminal and
 * once from npm.
 */
const duplicateMs = 1000;

export class Interrupted extends HumanError {
  readonly signal: NodeJS.Signals;

  constructor(signal: NodeJS.Signals) {
    super('cancelled', text('Interrupted.', '已中断。'));
    this.signal = signal;
  }
}

export function exitCodeOf(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

/**
 * Runs `work` with an AbortSignal that fires when the process is interrupted. After an interruption, waits for `work`
 * to clean up. A second Ctrl+C terminates the process immediately.
 * @throws Interrupted if the process was interrupted, even if `work` succeeded.
 */
export async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  let firstAt: number | undefined;
  let hungUp = false;
  const stop = (name: NodeJS.Signals): void => {
    firstAt ??= performance.now();
    if (name === 'SIGHUP') {
      // The terminal has been closed. Ignore write errors so that cleanup can finish.
      hungUp = true;
      for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error').on('error', () => {});
    } else if (!hungUp && performance.now() - firstAt > duplicateMs) {
      process.off(name, stop).kill(process.pid, name);
    }
    controller.abort(new Interrupted(name));
  };
  for (const name of stopSignals) process.on(name, stop);
  try {
    return await work(controller.signal);
  } finally {
    for (const name of stopSignals) process.off(name, stop);
    if (hungUp && process.platform !== 'win32') process.kill(process.pid, 'SIGHUP');
    controller.signal.throwIfAborted();
  }
}
