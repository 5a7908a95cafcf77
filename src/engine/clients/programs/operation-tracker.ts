/**
 * Attributes a program's commands to operations. Wire traffic does not identify the operation, so it is inferred from
 * the connection.
 */
import { AsyncLocalStorage } from 'node:async_hooks';

interface Task {
  readonly within: <T>(act: () => T) => T;
  readonly connections: Set<object>;
}

export class OperationTracker {
  readonly #open = new Map<number, Task>();
  /**
   * The most recent operation. Commands sent between operations, such as background lease renewals, are attributed to
   * this operation.
   */
  #last: Task = { within: (act) => act(), connections: new Set() };

  /** Associates a request to the program with the current operation. */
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

  /**
   * Runs `act` in the context of the pending operation that is using `connection`. If there is no such operation, picks
   * an operation that has not used any connection yet. As a last resort, picks the latest operation.
   */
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
