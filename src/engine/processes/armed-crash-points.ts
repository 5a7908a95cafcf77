/** Crash points that clients were told of and have not reached yet. */
import type { Boundary, FromClient } from '../../protocol/client-messages.ts';
import type { CommandBoundary } from '../../protocol/history.ts';
import type { ClientProcess } from './client-process.ts';

interface Placed {
  readonly name: string;
  armed(): void;
  stands(at: CommandBoundary): void;
}

export class ArmedCrashPoints {
  readonly #armed = new Map<number, Placed>();
  #last = 0;

  /**
   * Has a client stand at a boundary; resolves once it knows, or is gone.
   * @param stands called when it stands there, with what lets it go
   * @returns what takes the crash point away; without effect on what stands there
   */
  async arm(
    client: ClientProcess,
    name: string,
    boundary: Boundary,
    stands: (at: CommandBoundary, go: () => void) => void,
  ): Promise<() => void> {
    const id = this.#last++;
    const { promise: armed, resolve } = Promise.withResolvers<void>();
    const go = (): void => client.send({ type: 'go', name, id });
    this.#armed.set(id, { name, armed: resolve, stands: (at) => stands(at, go) });
    client.send({ type: 'arm', name, id, boundary });
    await Promise.race([armed, client.exited]);
    return () => {
      if (this.#armed.delete(id)) go();
    };
  }

  /** A client speaks of a crash point: one that was placed on it, and that it reaches for the first time. */
  receive(name: string, message: Extract<FromClient, { type: 'armed' | 'crash-point' }>): void {
    const point = this.#armed.get(message.id);
    if (point?.name !== name) return;
    if (message.type === 'armed') return point.armed();
    this.#armed.delete(message.id);
    point.stands(message.at);
  }
}
