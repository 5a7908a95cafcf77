import type { ServerState } from '../../src/common/protocol/history.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import type { RunModel } from '../../src/common/run-model/run-model.ts';

/** A state that a server reported, placed on the timeline. */
export class LaneChange {
  readonly #model: RunModel;
  readonly state: ServerState;
  /** When the change took effect. Except for locks, this is the time of the command that caused it, if known. */
  time: number;
  /** The key's previous value in its lane. */
  before: string | null = null;
  /** The cause of a change that was inferred from a command rather than observed. */
  inferredFrom: RunOperation | undefined;

  constructor(model: RunModel, state: ServerState, time = state.time, inferredFrom?: RunOperation) {
    this.#model = model;
    this.state = state;
    this.time = time;
    this.inferredFrom = inferredFrom;
  }

  /** When the observer reported the change. */
  get observed(): number {
    return this.state.time;
  }

  get cause(): string {
    return this.state.cause;
  }

  /** The command that caused the change. It is looked up on demand, because later events can reveal it. */
  get by(): RunOperation | undefined {
    return this.inferredFrom ?? this.#model.reliableCauseOf(this.state);
  }
}
