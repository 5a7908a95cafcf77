/** A card of the panel: open, or folded to its title and a sentence that says what is in it now. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatTime } from '../model/format.ts';
import type { Frame } from '../state/frame.ts';
import { icons } from './icons.ts';

export interface Card {
  /** Names it in every run that has it, and its style. */
  readonly id: string;
  readonly title: string;
  /** What it shows at the playhead, in a line. */
  readonly now: string;
  /** Beside the title, in place of the time. */
  readonly aside?: unknown;
  /** It is what the scenes that have it ask to look at, unless they name lanes: it stands above the timeline, and stays open when the run has ended. */
  readonly isAsked?: true;
  readonly body: () => unknown;
}

/** @param isAsked it is open unless the person has folded it */
export function drawCard(frame: Frame, { id, title, now, aside, body }: Card, isAsked: boolean): TemplateResult {
  const isOpen = frame.folds.isOpen(id) ?? isAsked;
  const beside = aside ?? html`<span class="dim time">${formatTime(frame.clock)}</span>`;
  return html`<section class="card ${id} ${isOpen ? '' : 'is-folded'}">
    <h4><button class="fold" aria-expanded=${isOpen} @click=${() => frame.act.fold(id, !isOpen)}>${icons.fold}<span class="card-title">${title}</span>${
      isOpen ? nothing : html`<span class="card-now">${now}</span>`
    }</button>${isOpen ? beside : nothing}</h4>
    ${isOpen ? body() : nothing}
  </section>`;
}
