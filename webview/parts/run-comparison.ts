/**
 * Renders the "Side by side" card, which compares two runs of a scene. The runs share a time axis, and their first
 * difference is marked.
 */
import { html, nothing, type TemplateResult } from 'lit';
import type { HistoryEvent } from '../../src/protocol/history.ts';
import { eventText } from '../descriptions/event-text.ts';
import { formatTime } from '../model/format.ts';
import { type Difference, firstDifference } from '../model/run-difference.ts';
import type { RunModel } from '../model/run-model.ts';
import { clientTitle, type Frame } from '../state/frame.ts';
import { timeline } from '../timeline/timeline.ts';
import type { Card } from './card.ts';

/**
 * The storage key for the card's expanded state. The keys that record which run is selected use this key as a prefix.
 */
export const comparisonFold = 'beside';
const foldOf = ({ header }: RunModel): string => `${comparisonFold} ${header.client}`;

/** Returns the run selected for comparison. Returns undefined if the comparison card is collapsed. */
export function comparedRun(others: readonly RunModel[], { isOpen }: Frame['folds']): RunModel | undefined {
  return isOpen(comparisonFold) ? (others.find((other) => isOpen(foldOf(other))) ?? others[0]) : undefined;
}

/** @param inCard a copy of `frame` that is narrow enough to fit inside a card */
export function comparisonCard(frame: Frame, inCard: Frame, model: RunModel): Card[] {
  const { others, t, act } = frame;
  if (others.length === 0) return [];
  const shown = frame.beside;
  const choose = (chosen: RunModel): void => {
    for (const other of others) act.fold(foldOf(other), other === chosen);
  };
  const body = (): TemplateResult | typeof nothing => {
    if (!shown) return nothing;
    const difference = firstDifference(model, shown);
    const choice = html`<div class="choice" role="group">${others.map(
      (other) =>
        html`<button aria-pressed=${other === shown} @click=${() => choose(other)}>${nameOf(frame, other)}</button>`,
    )}</div>`;
    return html`${others.length > 1 ? choice : nothing} ${divergence(frame, model, shown, difference)}
      <div class="lanes">${timeline(inCard, shown, difference?.there?.time)}</div>`;
  };
  const now = others.map((other) => nameOf(frame, other)).join(' · ');
  const title = shown && others.length === 1 ? t.speaksOf(t.beside.title, nameOf(frame, shown)) : t.beside.title;
  return [{ id: comparisonFold, title, now, aside: nothing, body }];
}

function divergence(
  frame: Frame,
  model: RunModel,
  shown: RunModel,
  difference: Difference | undefined,
): TemplateResult {
  const { t, act } = frame;
  if (!difference) return html`<p class="dim">${t.beside.same}</p>`;
  const row = (run: RunModel, event: HistoryEvent | undefined): TemplateResult =>
    html`<li><button ?disabled=${!event} @click=${() => event && act.seek(event.time)}><b>${nameOf(frame, run)}</b>
      <span>${event ? eventText(run, t, event) : t.beside.nothing}</span><time>${event ? formatTime(event.time) : nothing}</time></button></li>`;
  return html`<p class="dim">${t.beside.first}</p>
    <ul class="parting">${row(model, difference.here)}${row(shown, difference.there)}</ul>`;
}

/** Returns a run's label, such as '✓ reference', or '✗ mine (previous)' for the same client's previous run. */
function nameOf(frame: Frame, run: RunModel): string {
  const { header, verdict } = run;
  const sign = { holds: '✓', violated: '✗', unknown: '?', aborted: '–' }[verdict?.outcome ?? 'aborted'];
  const name = `${sign} ${clientTitle(frame, run)}`;
  const isBefore = run !== frame.model && header.client === frame.model?.header.client;
  return isBefore ? frame.t.beside.before(name) : name;
}
