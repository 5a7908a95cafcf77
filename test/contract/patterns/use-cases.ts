/** A use of one or more patterns, as a caller has them. */
export interface Use<Client> {
  /** The files of the patterns, without their ending. */
  readonly patterns: readonly string[];
  /** What he does; after an error he may do the same again. */
  use(client: Client, signal: AbortSignal): Promise<unknown>;
  /** What has to be so when he has done it, however often. */
  check(): Promise<void>;
  /** As if nobody had been there. */
  clear(): Promise<void>;
}

/** So many errors are outlived; who hears of more has a client that does not come back, as a `pg.Client` that has broken. */
const most = 3;

/**
 * Has something work until it has come to what is wanted, or the signal ends it.
 * @param run is told how to tell of its errors
 * @throws the last of too many errors
 */
export async function workUntil(
  signal: AbortSignal,
  run: (signal: AbortSignal, failed: (error: unknown) => void) => Promise<void>,
  isDone: () => Promise<boolean>,
): Promise<void> {
  const over = new AbortController();
  const errors: unknown[] = [];
  const running = run(AbortSignal.any([signal, over.signal]), (error) => errors.push(error));
  while (!signal.aborted && errors.length < most && !(await isDone()));
  over.abort();
  await running;
  if (errors.length >= most) throw errors.at(-1);
}

/** Resolves as `work` does, which does not end with the signal by itself. @throws the signal's reason */
export function unlessAborted<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  const { promise, reject } = Promise.withResolvers<never>();
  const giveUp = (): void => reject(signal.reason);
  if (signal.aborted) giveUp();
  signal.addEventListener('abort', giveUp);
  return Promise.race([work, promise]);
}
