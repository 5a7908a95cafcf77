/** Limits how often the live headline changes, so that it can be read on screen and by a screen reader. */
import type { Headline } from '../../../src/common/inspector/headline.ts';
import type { Text } from '../../../src/common/text/text.ts';

/** The minimum time between changes, in milliseconds. */
const intervals = { shown: 1500, announced: 10_000 } as const;

export class SteadyHeadline {
  #shown: { readonly headline: Headline; readonly at: number } | undefined;
  #announced: { readonly topic: string; readonly text: Text; readonly at: number } | undefined;
  #isPending = false;

  /** Changes with the problem, but not with its wording or the number of waiters. */
  get announced(): Text | undefined {
    return this.#announced?.text;
  }

  /** Whether a change is being held back, so that another update is needed. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /** Returns the headline to show. An all-clear, an ended warning and an undone fault are replaced immediately. */
  update(next: Headline, now: number, immediately: boolean): Headline {
    let shown = this.#shown;
    const before = shown?.headline.kind;
    const isObsolete = before !== next.kind && (before === 'clear' || before === 'ongoing' || before === 'fault');
    if (shown?.headline.text.en === next.text.en) shown = { headline: next, at: shown.at };
    else if (!shown || immediately || isObsolete || now - shown.at >= intervals.shown)
      shown = { headline: next, at: now };
    this.#shown = shown;

    const { kind, warning, text } = shown.headline;
    const topic = `${kind} ${warning?.id}`;
    if (!this.#announced) this.#announced = { topic, text, at: -Infinity };
    else if (topic !== this.#announced.topic && now - this.#announced.at >= intervals.announced)
      this.#announced = { topic, text, at: now };
    this.#isPending = shown.headline !== next || topic !== this.#announced.topic;
    return shown.headline;
  }
}
