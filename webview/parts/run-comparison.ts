/** The Compare tab, which shows two runs of a scene together and points out their first difference. */

import { html, nothing, type TemplateResult } from 'lit';
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { headlineOf } from '../../src/common/verdicts/headline.ts';
import { differenceLabel, differenceText } from '../descriptions/difference-text.ts';
import { formatTime } from '../model/format.ts';
import { firstDifference } from '../model/run-difference.ts';
import type { RunModel } from '../model/run-model.ts';
import { sequenceDiagram } from '../sequence/diagram.ts';
import { clientTitle, type Frame, localize } from '../state/frame.ts';
import { defaultTab } from '../state/tabs.ts';
import { timeline } from '../timeline/timeline.ts';
import { inline } from './markdown.ts';
import { playbackBar } from './playback-bar.ts';

/** Returns the storage key that records whether a run is the one selected for comparison. */
const foldOf = ({ header }: RunModel): string => `beside ${header.client}`;

export function comparedRun(others: readonly RunModel[], { isOpen }: Frame['folds']): RunModel | undefined {
  return others.find((other) => isOpen(foldOf(other))) ?? others[0];
}

export function comparison(frame: Frame, model: RunModel, other: RunModel): TemplateResult {
  const difference = firstDifference(model, other);
  const hasSequence = defaultTab(frame.view.lab) === 'sequence';
  const side = (run: RunModel, event: HistoryEvent | undefined): TemplateResult => {
    const headline = run.verdict && headlineOf(run.verdict);
    return html`<section class="compared ${run.verdict?.outcome}">
      <h4><b>${nameOf(frame, run)}</b> ${headline ? inline(localize(frame, headline)) : nothing}</h4>
      ${difference ? differenceLine(frame, differenceLabel(frame.t, difference), run, event) : nothing}
      ${hasSequence ? sequenceDiagram(frame, run) : html`<div class="lanes">${timeline(frame, run, event?.time)}</div>`}
    </section>`;
  };
  return html`<div class="picture compared-runs">${runChoice(frame, other)}
    ${difference ? nothing : html`<p class="dim">${frame.t.beside.same}</p>`}
    ${side(model, difference?.here)} ${side(other, difference?.there)}</div>
    ${hasSequence ? nothing : playbackBar(frame, model)}`;
}

function runChoice(frame: Frame, shown: RunModel): TemplateResult | typeof nothing {
  const { others, act, t } = frame;
  if (others.length < 2) return nothing;
  const choose = (chosen: RunModel): void => {
    for (const other of others) act.fold(foldOf(other), other === chosen);
  };
  return html`<div class="choice" role="group" aria-label=${t.beside.title}>${others.map(
    (other) =>
      html`<button aria-pressed=${other === shown} @click=${() => choose(other)}>${nameOf(frame, other)}</button>`,
  )}</div>`;
}

function differenceLine(
  { t, act }: Frame,
  label: string,
  run: RunModel,
  event: HistoryEvent | undefined,
): TemplateResult {
  const select = (): void => event && act.seek(event.time, 'line' in event ? event.line : undefined);
  return html`<button class="difference" ?disabled=${!event} @click=${select}>
    <span><span class="dim">${label}</span> ${event ? differenceText(run, t, event) : t.beside.nothing}</span>
    <time>${event ? formatTime(event.time) : nothing}</time></button>`;
}

/** Returns a run's label, such as '✓ reference', or '✗ mine (previous)' for the same client's previous run. */
function nameOf(frame: Frame, run: RunModel): string {
  const { header, verdict } = run;
  const sign = { holds: '✓', violated: '✗', unknown: '?', aborted: '–' }[verdict?.outcome ?? 'aborted'];
  const name = `${sign} ${clientTitle(frame, run)}`;
  const isBefore = run !== frame.model && header.client === frame.model?.header.client;
  return isBefore ? frame.t.beside.before(name) : name;
}
