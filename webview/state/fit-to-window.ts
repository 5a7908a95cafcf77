/** Hides timeline lanes after a run, so that both the list of steps and the timeline fit in the window. */
import type { RunModel } from '../model/run-model.ts';

/**
 * The lanes drawn in addition to those that the scene lists:
 * - story: all lanes involved in the steps
 * - clients: only the client lanes involved in the steps
 * - none: no additional lanes
 * - cramped: no additional lanes, and only one step is shown at a time
 */
export type Lanes = 'story' | 'clients' | 'none' | 'cramped';

const fewer: Partial<Record<Lanes, Lanes>> = { story: 'clients', clients: 'none', none: 'cramped' };

export class Fit {
  lanes: Lanes = 'story';
  #fittedFor: string | undefined;
  #model: RunModel | undefined;

  /** Returns to the largest layout if the run or the available space has changed. */
  begin(model: RunModel | undefined, layoutKey: string): void {
    if (model === this.#model && layoutKey === this.#fittedFor) return;
    this.#model = model;
    this.#fittedFor = layoutKey;
    this.lanes = 'story';
  }

  /**
   * Switches to a more compact layout if the timeline does not fit in the window.
   * @param bottom the timeline's bottom edge, in pixels from the top of the page
   * @returns whether the panel must be redrawn
   */
  tighten(bottom: number, height: number): boolean {
    const next = fewer[this.lanes];
    if (bottom <= height || next === undefined) return false;
    this.lanes = next;
    return true;
  }
}
