/** The handle that a scene uses to invoke operations on a client. */
import type { ClientGroup } from '../processes/client-group.ts';
import type { Recorder, WaitBounds } from '../recording/recorder.ts';
import { Operation } from './operation.ts';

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

  /** Invokes an operation on the exported service that this process runs. The request must be JSON-serializable. */
  ask(operation: string, request: unknown): Operation {
    return this.#begin(operation, undefined, request);
  }

  /** Invokes one of the operations defined by the client's role, such as `acquire`. */
  invoke(operation: string, key: string, value?: unknown): Operation {
    return this.#begin(operation, key, value);
  }

  #begin(operation: string, key: string | undefined, value: unknown): Operation {
    const op = this.#group.invoke(this.name, operation, key, value);
    return new Operation({ op, operation, process: this.name }, this.#stage.bounds, this.#recorder);
  }

  /**
   * Resolves the next time the client connects to `service`. If faults are disabled, it resolves immediately.
   * Call this method while the server is down, and await the result after the restart. Otherwise, the next operation
   * may fail because the client has not reconnected yet.
   * @throws HumanError 'scene-stuck' if the client does not connect in time.
   */
  connects(service: string): Promise<void> {
    if (this.#stage.faultless) return Promise.resolve();
    const { limit, signal } = this.#stage.bounds;
    const over = new AbortController();
    const wait = { what: `${this.name} connects to ${service}`, limit, signal: AbortSignal.any([signal, over.signal]) };
    // Connections do not produce history events, so there is no event to match. Use `until` only for its timeout, which
    // is suspended while a server starts.
    const late = this.#recorder.until(() => false, wait).then(() => {});
    const back = Promise.race([this.#group.connects(this.name, service), late]).finally(() => over.abort());
    // The scene may end or fail before it awaits this promise.
    back.catch(() => {});
    return back;
  }
}
