/** A collapsible card. When collapsed, it shows its title and a one-line summary. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatTime } from '../model/format.ts';
import type { Frame } from '../state/frame.ts';
import { icons } from './icons.ts';

export interface Card {
  /** An ID that is stable across runs. It is also the card's CSS class. */
  readonly id: string;
  readonly title: string;
  /** A one-line summary of the state at the playhead. */
  readonly now: string;
  /** Content shown next to the title instead of the time. */
  readonly aside?: unknown;
  /**
   * Marks this card as the scene's main diagram. The main diagram appears above the timeline and stays expanded after
   * the run. However, if the scene has a `look` list, the timeline takes priority once the run ends.
   */
  readonly isAsked?: true;
  readonly body: () => unknown;
}

/** @param isAsked whether the card is expanded by default */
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

/** Returns a copy of the frame for rendering inside a card. The width excludes the card's padding and borders. */
export function inCard(frame: Frame): Frame {
  return { ...frame, width: frame.width - 26 };
}
