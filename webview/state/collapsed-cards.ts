/** Which cards the person has opened and folded, by lab. It outlasts the page, which is gone whenever the panel is hidden. */
import * as v from 'valibot';

/** What a webview keeps: VS Code's own, for as long as the panel is there. */
export interface StateStorage {
  getState(): unknown;
  setState(state: unknown): void;
}

const kept = v.fallback(v.object({ folds: v.record(v.string(), v.record(v.string(), v.boolean())) }), { folds: {} });

export class Folds {
  readonly #memory: StateStorage;
  readonly #labs: Record<string, Record<string, boolean>>;

  constructor(memory: StateStorage) {
    this.#memory = memory;
    this.#labs = v.parse(kept, memory.getState()).folds;
  }

  /** undefined: the person has left it as it was. */
  isOpen(lab: string, card: string): boolean | undefined {
    return this.#labs[lab]?.[card];
  }

  set(lab: string, card: string, isOpen: boolean): void {
    this.#labs[lab] = { ...this.#labs[lab], [card]: isOpen };
    this.#memory.setState({ folds: this.#labs });
  }
}
