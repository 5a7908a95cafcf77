/** Lets instance B load while A starts, and keeps it away from the data until A has migrated and seeded it. */
import { analyzeCommand, isStatement } from '../../../common/sql/analyze.ts';
import type { AppSandbox } from '../sandbox.ts';
import type { AppCommand } from '../traffic/gateway.ts';
import type { ServiceProcess } from './service-process.ts';

/** All times are in milliseconds. */
const timing = {
  /** A service that starts faster than this gains nothing from an early B. */
  headStart: 2000,
  /** Redis and ZooKeeper drivers can give up on a command after this long, without closing the connection. */
  patience: 2000,
} as const;

/** Launchers such as `mvn` may build the project. */
const java = /(^|[\\/])java(\.exe)?$/;

/** Returns whether B may run, `ms` milliseconds after A was launched. */
export function mayFollow({ app, guard }: AppSandbox, first: ServiceProcess, ms: number): boolean {
  if (ms < timing.headStart) return false;
  const { reached } = first.gateway;
  if (reached.size > 0 && app.servers.every((kind) => reached.has(kind) || app.config.lazy.includes(kind))) return true;
  return java.test(app.config.start[0] ?? '') && !guard.mayCallOut;
}

export class StartupGate {
  /** Whether the instance may have given up on a command, and so skipped a part of its startup. */
  hasTimedOut = false;
  readonly #opened = Promise.withResolvers<void>();
  readonly #held = new Map<AppCommand, number>();
  #isOpen = false;

  get opened(): Promise<void> {
    return this.#opened.promise;
  }

  /** Returns a promise if the command must wait. */
  hold(command: AppCommand): Promise<void> | undefined {
    const { operation, args, statement } = command;
    if (this.#isOpen) return undefined;
    const readsSchema = analyzeCommand({ operation, value: args }).statements.some(
      ({ verb, words }) =>
        words.includes('FROM') || !(verb === 'SET' || verb === 'SELECT' || words.includes('WARNINGS')),
    );
    if (statement.role === 'setup' && !readsSchema) return undefined;
    this.#held.set(command, performance.now());
    return this.opened;
  }

  open(): void {
    this.#isOpen = true;
    for (const [{ connection, operation }, since] of this.#held)
      this.hasTimedOut ||=
        !connection.socket.readable || (!isStatement(operation) && performance.now() - since > timing.patience);
    this.#held.clear();
    this.#opened.resolve();
  }
}
