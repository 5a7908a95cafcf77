/**
 * Saves the selected tab and each card's expanded state, separately for each lab. They must be saved because VS Code
 * unloads the webview when the panel is hidden.
 */
import * as v from 'valibot';
import { type Tab, tabs } from './tabs.ts';

/** VS Code's webview state, which lasts until the panel is closed. */
export interface StateStorage {
  getState(): unknown;
  setState(state: unknown): void;
}

const kept = v.fallback(
  v.object({
    folds: v.record(v.string(), v.record(v.string(), v.boolean())),
    tabs: v.optional(v.record(v.string(), v.picklist(tabs)), {}),
  }),
  () => ({ folds: {}, tabs: {} }),
);

export class Folds {
  readonly #memory: StateStorage;
  readonly #state: v.InferOutput<typeof kept>;

  constructor(memory: StateStorage) {
    this.#memory = memory;
    this.#state = v.parse(kept, memory.getState());
  }

  /** Returns whether a card is open, or undefined if the user has not toggled it. */
  isOpen(lab: string, card: string): boolean | undefined {
    return this.#state.folds[lab]?.[card];
  }

  set(lab: string, card: string, isOpen: boolean): void {
    this.#state.folds[lab] = { ...this.#state.folds[lab], [card]: isOpen };
    this.#memory.setState(this.#state);
  }

  tab(lab: string): Tab | undefined {
    return this.#state.tabs[lab];
  }

  selectTab(lab: string, tab: Tab): void {
    this.#state.tabs[lab] = tab;
    this.#memory.setState(this.#state);
  }
}
