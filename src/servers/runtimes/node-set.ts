/** Tracks a runtime's starting and running servers, so that closing the runtime stops all of them. */
import type { ServerNode } from './runtime.ts';

export class NodeSet {
  readonly #nodes = new Set<ServerNode>();
  readonly #starting = new Set<Promise<unknown>>();
  readonly #closing = new AbortController();

  /** Starts a server with a signal that is also aborted by `close`. */
  async start(signal: AbortSignal, begin: (signal: AbortSignal) => Promise<ServerNode>): Promise<ServerNode> {
    const either = AbortSignal.any([signal, this.#closing.signal]);
    either.throwIfAborted();
    const started = begin(either);
    this.#starting.add(started);
    try {
      const node = await started;
      this.#nodes.add(node);
      return node;
    } finally {
      this.#starting.delete(started);
    }
  }

  /**
   * Stops all servers, including those that are still starting. If one server fails to stop, the other servers are
   * still stopped before the error is thrown.
   */
  async close(): Promise<void> {
    this.#closing.abort(new Error('The runtime is closed'));
    await Promise.allSettled(this.#starting);
    const stopped = await Promise.allSettled([...this.#nodes].map((node) => node.stop()));
    const failed = stopped.find((each) => each.status === 'rejected');
    if (failed) throw failed.reason;
  }
}
