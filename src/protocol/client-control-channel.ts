/** Between the lab process and a client whose main thread does nothing else. */

/** The JavaScript heap of a client, MiB. */
export const clientHeap = 256;

/** Given to a client that is to have a watchdog of its own, or to tell its turns to the lab process, which watches it. */
export const watchdogFlags = { inside: '--watched', outside: '--tells-turns' } as const;

/** The descriptors after stdin, stdout, stderr and Node's own channel: for a frozen main thread, and for whoever watches it. */
export const descriptors = { control: 4, watchdog: 5 } as const;

export const controlLine = {
  /** The main thread stands, and reads nothing but the next line. */
  frozen: 'frozen',
  thaw: 'thaw',
  /** The watchdog's. */
  paused: 'paused',
  resumed: 'resumed',
  /** It has more memory than it may have, and ends itself. */
  memory: 'memory',
} as const;
