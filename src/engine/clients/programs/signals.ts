/**
 * Tracks the programs started by this process, so that freezing or killing this process also freezes or kills the
 * programs.
 */
interface Launcher {
  /** Signals the process group. Does nothing on Windows, where even SIGCONT would kill the program. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void;
  crash(): void;
  kill(): void;
}

export const launchers = new Set<Launcher>();
