/** A typical use of one or more patterns by application code. */
export interface Use<Client> {
  /** The patterns' file names, without the extension. */
  readonly patterns: readonly string[];
  /** Runs the use case. It must be safe to call again after an error. */
  use(client: Client, signal: AbortSignal): Promise<unknown>;
  /** Checks the use case's invariants, which must hold no matter how many times `use` has been called. */
  check(): Promise<void>;
  /** Resets the use case to its initial state. */
  clear(): Promise<void>;
}

/**
 * The number of errors after which a worker is stopped. Some clients, such as a broken `pg.Client`, never reconnect.
 */
const maxErrors = 3;

/**
 * Runs a worker until `isDone` returns true or the signal aborts.
 * @param run starts the worker, which reports its errors through `failed`
 * @throws the last error if the worker reaches `maxErrors`.
 */
export async function workUntil(
  signal: AbortSignal,
  run: (signal: AbortSignal, failed: (error: unknown) => void) => Promise<void>,
  isDone: () => Promise<boolean>,
): Promise<void> {
  const over = new AbortController();
  const errors: unknown[] = [];
  const running = run(AbortSignal.any([signal, over.signal]), (error) => errors.push(error));
  while (!signal.aborted && errors.length < maxErrors && !(await isDone()));
  over.abort();
  await running;
  if (errors.length >= maxErrors) throw errors.at(-1);
}

/**
 * Waits for `work`, which does not support cancellation itself.
 * @throws the signal's reason if the signal aborts first.
 */
export function unlessAborted<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const giveUp = (): void => reject(signal.reason);
  if (signal.aborted) giveUp();
  signal.addEventListener('abort', giveUp);
  return Promise.race([work, promise]);
}
