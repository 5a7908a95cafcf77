import { HumanError } from '../protocol/errors.ts';
import { text } from '../protocol/text.ts';

/** Does `work` with a signal that aborts when the call is interrupted: whoever works has the time to tidy up. */
export async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const interrupted = new AbortController();
  const interrupt = (): void => interrupted.abort(new HumanError('cancelled', text('Interrupted.', '已中断。')));
  let hungUp = false;
  // Without cleanup, a closed terminal would leave unrecorded data that blocks the next run on external servers.
  const hangUp = (): void => {
    hungUp = true;
    for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error').on('error', () => {});
    interrupt();
  };
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt).on('SIGHUP', hangUp);
  try {
    return await work(interrupted.signal);
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt).off('SIGHUP', hangUp);
    if (hungUp && process.platform !== 'win32') process.kill(process.pid, 'SIGHUP');
  }
}
