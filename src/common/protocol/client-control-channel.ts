/**
 * The control channels between the lab process and a client. They work even while the client's main thread is blocked.
 */

/** A client's JavaScript heap limit, in MiB. */
export const clientHeap = 256;

/**
 * Command-line flags that select how a client is monitored. With `inside`, the client runs its own watchdog. With
 * `outside`, the client sends event loop heartbeats to the lab process.
 */
export const watchdogFlags = { inside: '--watched', outside: '--tells-turns' } as const;

/** File descriptors for freeze control and the watchdog. They follow stdin, stdout, stderr and Node's IPC channel. */
export const descriptors = { control: 4, watchdog: 5 } as const;

export const controlLine = {
  /** The main thread is frozen and will resume when the next line arrives on the control channel. */
  frozen: 'frozen',
  thaw: 'thaw',
  /** The top-level statements of the code under test have started, or have finished. */
  evaluating: 'evaluating',
  evaluated: 'evaluated',
  /** The watchdog detected a blocked main thread. */
  paused: 'paused',
  resumed: 'resumed',
  /** The client exceeded its memory limit and is terminating. */
  memory: 'memory',
} as const;
