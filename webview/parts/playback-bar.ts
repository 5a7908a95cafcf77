/** The bar below the timeline, with playback controls and a description of the event at the playhead. */
import { html, nothing, type TemplateResult } from 'lit';
import { subjectOf, whatHappened } from '../descriptions/event-text.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Frame } from '../state/frame.ts';
import { eventAt } from '../state/playback.ts';
import { timelineControls } from '../timeline/controls.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { icons } from './icons.ts';
import { sourceLink } from './links.ts';

export function playbackBar(frame: Frame, model: RunModel): TemplateResult {
  const { t, act, live, playing, clock, speed } = frame;
  const button = (name: string, icon: TemplateResult, act: () => void): TemplateResult =>
    html`<vscode-button appearance="icon" title=${name} aria-label=${name} ?disabled=${live} @click=${act}>${icon}</vscode-button>`;
  const event = eventAt(model, clock);
  const line = event && 'line' in event ? event.line : undefined;
  return html`<div class="read-out">
    <span class="transport">
      ${button(t.previousStep, icons.previous, () => act.step(-1))}
      ${button(playing ? t.pause : t.play, playing ? icons.pause : icons.play, () => act.togglePlay())}
      ${button(t.nextStep, icons.next, () => act.step(1))}
    </span>
    ${live ? html`<span class="live-sign"><i></i>${t.live}</span>` : nothing}
    <span class="event">${
      event
        ? html`<b class=${colourClass(model, subjectOf(event))}>${subjectOf(event)}</b> <span class="what">${whatHappened(model, t, event)}</span>`
        : nothing
    }</span>
    ${line ? sourceLink(frame, line, 'place') : nothing}
    ${live ? nothing : html`<button class="speed" title=${t.speed(`${speed}×`)} aria-label=${t.speed(`${speed}×`)} @click=${() => act.nextSpeed()}>${speed}×</button>`}
  </div>
  ${live ? nothing : timelineControls(frame, model)}`;
}
