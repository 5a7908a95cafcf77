/** A client as a scene sees it: somebody who is asked for operations. */
import type { ClientGroup } from '../processes/client-group.ts';
import type { Recorder, WaitBounds } from '../recording/recorder.ts';
import { isCompletion, Operation } from './operation.ts';

type StageState = { readonly bounds: WaitBounds; readonly faultless: boolean };

export class ClientHandle {
  readonly name: string;
  readonly #group: ClientGroup;
  readonly #stage: StageState;
  readonly #recorder: Recorder;

  constructor(name: string, group: ClientGroup, stage: StageState, recorder: Recorder) {
    this.name = name;
    this.#group = group;
    this.#stage = stage;
    this.#recorder = recorder;
  }

  /**
   * Boundaries between commands that it has passed so far: one before each that was sent, one after each that is over.
   * Whoever arms a crash point at the n-th, for each n that an operation had, has visited them all.
   */
  get boundaries(): number {
    return this.#recorder.count(
      (event) =>
        (event.type === 'invoke' || isCompletion(event)) && event.process === this.name && event.service !== undefined,
    );
  }

  /** Asks the process for an operation of its part, with a request that JSON can carry; it begins at once. */
  ask(operation: string, request: unknown): Operation {
    return this.#begin(operation, undefined, request);
  }

  /** Asks the client for an operation of its role; it begins at once. */
  invoke(operation: string, key: string, value?: unknown): Operation {
    return this.#begin(operation, key, value);
  }

  #begin(operation: string, key: string | undefined, value: unknown): Operation {
    const op = this.#group.invoke(this.name, operation, key, value);
    return new Operation({ op, operation, process: this.name }, this.#stage.bounds, this.#recorder);
  }

  /**
   * Resolves when the client connects to `service` the next time: to be asked for while that is down, and awaited once it is
   * there again, as a client does not find that at once, and may give up meanwhile. Resolves at once in a run without faults.
   * @throws HumanError 'scene-stuck' when it does not
   */
  connects(service: string): Promise<void> {
    if (this.#stage.faultless) return Promise.resolve();
    const { limit, signal } = this.#stage.bounds;
    const over = new AbortController();
    const wait = { what: `${this.name} connects to ${service}`, limit, signal: AbortSignal.any([signal, over.signal]) };
    // No event tells of a connection, but the limit is the recorder's: that leaves out the time of a server's start.
    const late = this.#recorder.until(() => false, wait).then(() => {});
    const back = Promise.race([this.#group.connects(this.name, service), late]).finally(() => over.abort());
    // A scene may end, or fail, before it looks at this.
    back.catch(() => {});
    return back;
  }
}
