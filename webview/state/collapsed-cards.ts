/**
 * Saves each card's expanded or collapsed state, separately for each lab. The state must be saved because VS Code
 * unloads the webview when the panel is hidden.
 */
import * as v from 'valibot';

/** VS Code's webview state, which lasts until the panel is closed. */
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

  /** Returns whether a card is open, or undefined if the user has not toggled it. */
  isOpen(lab: string, card: string): boolean | undefined {
    return this.#labs[lab]?.[card];
  }

  set(lab: string, card: string, isOpen: boolean): void {
    this.#labs[lab] = { ...this.#labs[lab], [card]: isOpen };
    this.#memory.setState({ folds: this.#labs });
  }
}
