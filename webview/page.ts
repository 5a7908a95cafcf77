/** The panel's layout, from top to bottom. */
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
  // A run is shown only while its scene and client are selected.
  const isChosen = model?.header.scene === scene.id && model.header.client === view.client;
  const shown = model?.header.lab === view.lab.id && isChosen ? model : undefined;
  const { lab } = view;
  const hasRun = shown?.verdict !== undefined;
  // Avoid rendering the scene's text and buttons in every frame of a live run.
  const shownBy = [lab, scene, view.client, view.phase, view.results, frame.exercise, frame.language, hasRun];
  const description = guard([...shownBy, frame.folds.isOpen('scene')], () => sceneCard(frame, lab, scene, hasRun));
  const exercise = guard([...shownBy, frame.coverage], () => exerciseCard(frame, lab));
  // After a run, place the exercise card below the timeline so that the learner sees the result first.
  const facts = statusLine(frame, lab, shown);
  return html`${panelHeader(frame, lab)} ${hasRun ? nothing : facts} ${description} ${hasRun ? nothing : exercise} ${failureNote(frame)}
    ${shown ? run(frame, shown, hasRun ? exercise : nothing) : html`<section class="card picture">${emptyTimeline(inCard(frame), lab, scene)}</section>`}
    ${hasRun ? facts : nothing} ${tooltip(frame)}`;
}

/**
 * Renders a run. The verdict and the scene's main diagram come first, so that they are visible without scrolling. By
 * default, all other cards collapse when the run ends.
 * @param between content to show directly below the timeline
 */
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
  const featured = isLive || !lookOf(frame, model) ? cards.find(({ isAsked }) => isAsked) : undefined;
  const others = cards.filter((card) => card !== featured);
  return html`${verdict} ${featured ? drawCard(frame, featured, true) : nothing} ${picture} ${between}
    ${others.map((card) => drawCard(frame, card, isLive))}`;
}

/** Returns a copy of the frame for rendering inside a card. The width excludes the card's padding and borders. */
function inCard(frame: Frame): Frame {
  return { ...frame, width: frame.width - 26 };
}
