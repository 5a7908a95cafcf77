/** The panel's layout, from top to bottom. */

import { html, nothing, type TemplateResult } from 'lit';
import { guard } from 'lit/directives/guard.js';
import { isAppRun } from '../src/common/protocol/app/lab-info.ts';
import { appPage } from './app-run/page.ts';
import { inCard } from './parts/card.ts';
import { emptyPage, failureNote } from './parts/empty-state.ts';
import { exerciseCard } from './parts/exercise.ts';
import { panelHeader, statusLine } from './parts/header.ts';
import { interviewCard } from './parts/interview.ts';
import { runPlaceholder } from './parts/run-placeholder.ts';
import { sceneCard } from './parts/scene-and-client-controls.ts';
import { tooltip } from './parts/tooltip.ts';
import { run } from './run-view.ts';
import type { Frame } from './state/frame.ts';

export function page(frame: Frame): TemplateResult {
  return html`${guard([frame.interview, frame.language], () => interviewCard(frame))}${labPage(frame)}`;
}

function labPage(frame: Frame): TemplateResult {
  const { view, model } = frame;
  if (model && isAppRun(model)) return appPage(frame, model);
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
    ${shown ? run(frame, shown, hasRun ? exercise : nothing) : html`<section class="card picture">${runPlaceholder(inCard(frame), lab, scene)}</section>`}
    ${hasRun ? facts : nothing} ${tooltip(frame)}`;
}
