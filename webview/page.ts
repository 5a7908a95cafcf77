/** What stands where in the panel, from top to bottom. */
import { html, nothing, type TemplateResult } from 'lit';
import { guard } from 'lit/directives/guard.js';
import { firstDifference } from './model/run-difference.ts';
import type { RunModel } from './model/run-model.ts';
import { drawCard } from './parts/card.ts';
import { currentStateCard } from './parts/current-state.ts';
import { emptyPage, failureNote } from './parts/empty-state.ts';
import { exerciseCard } from './parts/exercise.ts';
import { panelHeader, statusLine } from './parts/header.ts';
import { playbackBar } from './parts/playback-bar.ts';
import { comparisonCard } from './parts/run-comparison.ts';
import { sceneCard } from './parts/scene-and-client-controls.ts';
import { storyCard } from './parts/story.ts';
import { tooltip } from './parts/tooltip.ts';
import { verdictCard } from './parts/verdict.ts';
import type { Frame } from './state/frame.ts';
import { lookOf, moreLanes } from './timeline/hidden-lanes.ts';
import { emptyTimeline, timeline } from './timeline/timeline.ts';
import { cardsOf } from './views/views.ts';

export function page(frame: Frame): TemplateResult {
  const { view, model } = frame;
  const scene = view.lab?.scenes.find((s) => s.id === view.scene);
  if (!view.lab || !scene) return emptyPage(frame);
  // What other code did is shown again when that is chosen again.
  const isChosen = model?.header.scene === scene.id && model.header.client === view.client;
  const shown = model?.header.lab === view.lab.id && isChosen ? model : undefined;
  const { lab } = view;
  const hasRun = shown?.verdict !== undefined;
  // The scene's words and buttons stay while a run draws 60 times a second below them.
  const shownBy = [lab, scene, view.client, view.phase, view.results, frame.exercise, frame.language, hasRun];
  const words = guard([...shownBy, frame.folds.isOpen('scene')], () => sceneCard(frame, lab, scene, hasRun));
  const exercise = guard(shownBy, () => exerciseCard(frame, lab));
  // Whoever has run their own code looks at what it did first, and at the task again afterwards.
  const facts = statusLine(frame, lab, shown);
  return html`${panelHeader(frame, lab)} ${hasRun ? nothing : facts} ${words} ${hasRun ? nothing : exercise} ${failureNote(frame)}
    ${shown ? run(frame, shown, hasRun ? exercise : nothing) : html`<section class="card picture">${emptyTimeline(inCard(frame), lab, scene)}</section>`}
    ${hasRun ? facts : nothing} ${tooltip(frame)}`;
}

/** What a run comes to is to be seen without scrolling, and so is what its scene says to look at; the rest is folded when it has ended. @param between stands under the picture */
export function run(frame: Frame, model: RunModel, between: unknown): TemplateResult {
  const verdict = html`<div role="status" aria-live="polite">${verdictCard(frame, model.verdict)}</div> ${storyCard(frame, model)}`;
  const difference = frame.beside && firstDifference(model, frame.beside);
  const picture = html`<section class="card picture">
    <div class="lanes">${timeline(inCard(frame), model, difference?.here?.time)} ${moreLanes(frame, model)}</div> ${playbackBar(frame, model)}</section>`;
  const cards = [
    ...comparisonCard(frame, inCard(frame), model),
    ...cardsOf(frame, model),
    currentStateCard(frame, model),
  ];
  const isLive = model.verdict === undefined;
  const asked = isLive || !lookOf(frame, model) ? cards.find(({ isAsked }) => isAsked) : undefined;
  const others = cards.filter((card) => card !== asked);
  return html`${verdict} ${asked ? drawCard(frame, asked, true) : nothing} ${picture} ${between}
    ${others.map((card) => drawCard(frame, card, isLive))}`;
}

/** The frame of what stands in a card. */
function inCard(frame: Frame): Frame {
  return { ...frame, width: frame.width - 26 };
}
