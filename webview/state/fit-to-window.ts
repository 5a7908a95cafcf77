/** Hides lanes of a finished run until its steps and timeline fit in the window together. */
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

  /** Resets to the fullest layout when the run or the available space changes. */
  begin(model: RunModel | undefined, layoutKey: string): void {
    if (model === this.#model && layoutKey === this.#fittedFor) return;
    this.#model = model;
    this.#fittedFor = layoutKey;
    this.lanes = 'story';
  }

  /**
   * Switches to the next smaller layout if the timeline does not fit.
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
