/** Takes lanes out of the picture of a run that has ended until all that its story needs is on the screen at once. */
import type { RunModel } from '../model/run-model.ts';

/**
 * Which lanes are drawn beside those that the scene asks for: those of the story, of these only the clients', or none. 'cramped':
 * none, and the story tells one moment at a time.
 */
export type Lanes = 'story' | 'clients' | 'none' | 'cramped';

const fewer: Partial<Record<Lanes, Lanes>> = { story: 'clients', clients: 'none', none: 'cramped' };

export class Fit {
  lanes: Lanes = 'story';
  #fittedFor: string | undefined;
  #model: RunModel | undefined;

  /** Begins with all lanes of the story again when there is another run, or another place for it. */
  begin(model: RunModel | undefined, place: string): void {
    if (model === this.#model && place === this.#fittedFor) return;
    this.#model = model;
    this.#fittedFor = place;
    this.lanes = 'story';
  }

  /** @param bottom of the picture, px from the top of the page; @returns whether it is to be drawn again, with fewer lanes */
  tighten(bottom: number, height: number): boolean {
    const next = fewer[this.lanes];
    if (bottom <= height || next === undefined) return false;
    this.lanes = next;
    return true;
  }
}
