/** The layout of a run, in the panel and on a shared page: the verdict, the selected tab and the lab's other cards. */

import { html, nothing, type TemplateResult } from 'lit';
import { isAppRun } from '../src/common/course/service-lab-info.ts';
import { commandList } from './commands/command-list.ts';
import type { RunModel } from './model/run-model.ts';
import { type Card, drawCard, inCard } from './parts/card.ts';
import { currentStateCard } from './parts/current-state.ts';
import { playbackBar } from './parts/playback-bar.ts';
import { comparison } from './parts/run-comparison.ts';
import { runTabs } from './parts/run-tabs.ts';
import { storyCard } from './parts/story.ts';
import { verdictCard } from './parts/verdict.ts';
import { allRowsToggle, sequenceDiagram } from './sequence/diagram.ts';
import { valuesTable } from './sequence/values-table.ts';
import type { Frame } from './state/frame.ts';
import { defaultTab } from './state/tabs.ts';
import { featuredLanesOf, moreLanes } from './timeline/hidden-lanes.ts';
import { timeline } from './timeline/timeline.ts';
import { withSideBySide } from './views/side-by-side.ts';
import { cardsOf } from './views/views.ts';

/**
 * Renders a run. The verdict and the main diagram come first, so that they are visible without scrolling. By default,
 * the other cards collapse when the run ends.
 * @param between content to show directly below the selected tab
 * @param verdict the verdict to show, if it covers more than this run
 * @param note content to show directly below the verdict
 */
export function run(
  frame: Frame,
  model: RunModel,
  between: unknown,
  verdict = model.verdict,
  note?: unknown,
): TemplateResult {
  // The cards show server state, which the history of a user's service does not record.
  const cards = isAppRun(model) ? [] : [...cardsOf(frame, model), currentStateCard(frame, model)];
  const isLive = model.verdict === undefined;
  const featured = isLive || !featuredLanesOf(frame, model) ? cards.find(({ isAsked }) => isAsked) : undefined;
  const hasSequence = defaultTab(frame.view.lab) === 'sequence';
  const aboveTimeline = frame.tab === 'timeline' && !hasSequence ? featured : undefined;
  const showsSequence = hasSequence && (frame.tab === 'sequence' || frame.tab === 'compare');
  const views = (inner: Frame): TemplateResult =>
    runTabs(inner, showsSequence ? allRowsToggle(inner, model) : nothing, tabContent(inner, model, aboveTimeline));
  return html`<div role="status" aria-live="polite">${verdictCard(frame, verdict)}${note}</div>
    ${withSideBySide(frame, model, views)} ${between}
    ${cards.filter((card) => card !== aboveTimeline).map((card) => drawCard(frame, card, isLive || card === featured))}`;
}

function tabContent(frame: Frame, model: RunModel, aboveTimeline: Card | undefined): TemplateResult {
  if (frame.beside) return comparison(frame, model, frame.beside);
  if (frame.tab === 'commands') return commandList(frame, model);
  if (frame.tab === 'sequence')
    return html`<div class="picture ${isAppRun(model) ? 'app-diagram' : ''}">${sequenceDiagram(frame, model)} ${valuesTable(frame, model)}</div>`;
  const parts = [storyCard(frame, model), aboveTimeline ? drawCard(frame, aboveTimeline, true) : nothing];
  // In a short window, the main diagram takes priority over the steps.
  return html`${frame.lanes === 'cramped' ? parts.toReversed() : parts}
    <section class="card picture">
      <div class="lanes">${timeline(inCard(frame), model)} ${moreLanes(frame, model)}</div> ${playbackBar(frame, model)}
    </section>`;
}
