/** Which operation a program's command belongs to. The bytes do not say, so it is told by the connection. */
import { AsyncLocalStorage } from 'node:async_hooks';

interface Task {
  readonly within: <T>(act: () => T) => T;
  readonly connections: Set<object>;
}

export class OperationTracker {
  readonly #open = new Map<number, Task>();
  /** What is sent while nothing is asked, as by a watchdog, is this one's. */
  #last: Task = { within: (act) => act(), connections: new Set() };

  /** The program is asked for what is done now. */
  begin(id: number): void {
    this.#last = { within: AsyncLocalStorage.snapshot(), connections: new Set() };
    this.#open.set(id, this.#last);
  }

  end(id: number): void {
    this.#open.delete(id);
  }

  withinRequest<T>(id: number, act: () => T): T {
    return (this.#open.get(id) ?? this.#last).within(act);
  }

  /** Runs `act` as a part of the operation that has used this connection; else of one that has none yet; else of the latest. */
  within<T>(connection: object, act: () => T): T {
    const open = [...this.#open.values()];
    const task =
      open.find(({ connections }) => connections.has(connection)) ??
      open.find(({ connections }) => connections.size === 0) ??
      open.at(-1) ??
      this.#last;
    task.connections.add(connection);
    return task.within(act);
  }
}
