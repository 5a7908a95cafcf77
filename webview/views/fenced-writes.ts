/** The lock-protected row at the playhead, with its value, last writer and rejected writes. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatTime } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { type RowState, rowsAt, type WriteState } from './models/fenced-writes.ts';

export function fencedWritesView(frame: Frame, model: RunModel): Card[] {
  return rowsAt(model, frame.at).map((row) => card(frame, model, row));
}

function card(frame: Frame, model: RunModel, { key, fence, writes }: RowState): Card {
  const labels = frame.t.store;
  const aside = html`${fence > 0 ? html`<span class="dim row-token">${labels.highest(fence)}</span>` : nothing}<span class="dim time">${formatTime(frame.clock)}</span>`;
  const body =
    (): TemplateResult => html`${writes.length === 0 ? html`<p class="dim store-empty">${labels.empty}</p>` : nothing}
    <ol class="writes">${writes.map((write) => line(frame, model, write))}</ol>`;
  const now = writes.map(
    ({ process, outcome, isStale }) => `${process} ${isStale ? labels.stale : labels.fates[outcome]}`,
  );
  return { id: 'store', title: labels.title(key), now: now.join(' · ') || labels.empty, aside, body };
}

function line(frame: Frame, model: RunModel, write: WriteState): TemplateResult {
  const labels = frame.t.store;
  const { process, value, token, outcome, at, isLast, isStale } = write;
  const style = `${colourClass(model, process)} is-${outcome} ${isLast ? 'is-last' : ''} ${isStale ? 'is-stale' : ''}`;
  return html`<li class="write ${style}">
    <b class="chip-html">${process}</b><span class="mono value">${value}</span>
    <span class="dim token">${token === undefined ? labels.noToken : labels.token(token)}</span>
    <span class="fate">${isStale ? labels.stale : labels.fates[outcome]}${isLast ? html` <span class="dim">· ${labels.last}</span>` : nothing}</span>
    <span class="dim time">${formatTime(at)}</span>
  </li>`;
}
