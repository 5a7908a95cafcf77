/** Tracks crash points that have been armed but not yet reached. */
import type { Boundary, FromClient } from '../../common/protocol/client-messages.ts';
import type { Fault } from '../../common/protocol/history.ts';
import type { ClientProcess } from './client-process.ts';

type Hit = Pick<Fault, 'at' | 'command'>;

interface ArmedPoint {
  readonly name: string;
  armed(): void;
  onHit(hit: Hit): void;
}

export class ArmedCrashPoints {
  readonly #armed = new Map<number, ArmedPoint>();
  #last = 0;

  /**
   * Sets a crash point at a command boundary. Resolves when the client acknowledges the request or exits.
   * @param onHit Called when the client reaches the crash point. Receives a function that resumes the client.
   * @returns A function that removes the crash point. The function does nothing if the client has already reached the
   * crash point.
   */
  async arm(
    client: ClientProcess,
    name: string,
    boundary: Boundary,
    onHit: (hit: Hit, go: () => void) => void,
  ): Promise<() => void> {
    const id = this.#last++;
    const { promise: armed, resolve } = Promise.withResolvers<void>();
    const go = (): void => client.send({ type: 'go', name, id });
    this.#armed.set(id, { name, armed: resolve, onHit: (hit) => onHit(hit, go) });
    client.send({ type: 'arm', name, id, boundary });
    await Promise.race([armed, client.gone]);
    return () => {
      if (this.#armed.delete(id)) go();
    };
  }

  /**
   * Handles a client's message about a crash point. Ignores the message if the crash point belongs to another client or
   * has already been reached.
   */
  receive(name: string, message: Extract<FromClient, { type: 'armed' | 'crash-point' }>): void {
    const point = this.#armed.get(message.id);
    if (point?.name !== name) return;
    if (message.type === 'armed') return point.armed();
    this.#armed.delete(message.id);
    point.onHit({ at: message.at, command: message.command });
  }
}
