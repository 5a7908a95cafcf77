/** The panel's layout, from top to bottom. */

import { html, nothing, type TemplateResult } from 'lit';
import { guard } from 'lit/directives/guard.js';
import { isChecking } from '../src/common/course/exercise-results.ts';
import { lessonSteps } from '../src/common/course/lesson-steps.ts';
import { isAppRun } from '../src/common/course/service-lab-info.ts';
import type { LabInfo, SceneInfo } from '../src/common/protocol/catalogue.ts';
import { mine } from '../src/common/protocol/client-ids.ts';
import { appPage, reportPage } from './app-run/page.ts';
import { fixPage } from './lesson/fix.ts';
import { ideaPage, recapPage } from './lesson/idea-and-recap.ts';
import { languageNote } from './lesson/language.ts';
import { answerNote, questionCard } from './lesson/prediction.ts';
import { actionBar } from './parts/action-bar.ts';
import { inCard } from './parts/card.ts';
import { failureNote, loadingPage } from './parts/empty-state.ts';
import { exerciseCard } from './parts/exercise.ts';
import { panelHeader, statusLine } from './parts/header.ts';
import { interviewCard } from './parts/interview.ts';
import { link } from './parts/links.ts';
import { runPlaceholder } from './parts/run-placeholder.ts';
import { sceneCard } from './parts/scene.ts';
import { tooltip } from './parts/tooltip.ts';
import { practicePage } from './practice/page.ts';
import { run } from './run-view.ts';
import type { Frame } from './state/frame.ts';
import { stepPage } from './step/page.ts';
import { isStepMode } from './step/position.ts';

export function page(frame: Frame): TemplateResult {
  return html`${guard([frame.interview, frame.language], () => interviewCard(frame))}${labPage(frame)}`;
}

function labPage(frame: Frame): TemplateResult {
  const { view, model, practice } = frame;
  if (practice && !isStepMode(view)) return practicePage(frame, practice);
  if (view.app?.report && !view.run) return reportPage(frame, view.app, view.app.report);
  if (model && isAppRun(model)) return appPage(frame, model);
  if (view.lab && isStepMode(view)) return stepPage(frame, view.lab);
  const scene = view.lab?.scenes.find((s) => s.id === view.scene);
  if (!view.lab || !scene) return loadingPage(frame);
  // A run is shown only while its scene and client are selected.
  const isChosen = model?.header.scene === scene.id && model.header.client === view.client;
  const shown = model?.header.lab === view.lab.id && isChosen ? model : undefined;
  const { lab } = view;
  const verdict = shown?.verdict;
  // Avoid rendering text and buttons in every frame of a live run.
  const shownBy = [
    lab,
    scene,
    view.client,
    view.page,
    view.phase,
    view.results,
    frame.exercise,
    frame.lesson,
    frame.language,
    shown,
  ];
  const top = (): TemplateResult => html`${actionBar(frame, lab, scene, verdict)} ${panelHeader(frame, lab)}
    <div aria-live=${view.page ? 'polite' : 'off'}>${introduction(frame, lab, scene, verdict !== undefined)}</div>`;
  const placeholder = (): unknown =>
    view.page || isChecking(frame.exercise)
      ? nothing
      : html`<section class="card picture">${runPlaceholder(inCard(frame), lab, scene)}</section>`;
  return html`${guard(frame.live ? shownBy : [frame], top)} ${failureNote(frame)}
    ${shown ? run(frame, shown, nothing, verdict, verdict && answerNote(frame, scene, verdict)) : placeholder()}
    ${statusLine(frame, lab, shown)} ${tooltip(frame)}`;
}

/** Renders a page of the lesson, or the text above a run. */
function introduction(frame: Frame, lab: LabInfo, scene: SceneInfo, hasRun: boolean): TemplateResult {
  const { page } = frame.view;
  if (lab.lesson && page === 'idea') return html`${ideaPage(frame, lab.lesson)} ${languageNote(frame, lab)}`;
  if (lab.lesson && page === 'recap') return recapPage(frame, lab, lab.lesson);
  return html`${backLink(frame, lab)} ${exerciseCard(frame, lab)} ${sceneCard(frame, lab, scene, hasRun)} ${languageNote(frame, lab)}
    ${scene.lesson && page === 'question' ? questionCard(frame, scene.lesson) : nothing}
    ${scene.lesson?.fix && page === 'fix' ? fixPage(frame, lab, scene.lesson.fix) : nothing}`;
}

/** A learner who tries a fix first can return to the scene that they left. */
function backLink({ t, act, view, lesson }: Frame, lab: LabInfo): TemplateResult | typeof nothing {
  const step = lessonSteps(lab).find(({ id }) => id === lesson?.progress.step);
  if (view.client !== mine || !step?.scene) return nothing;
  return link(`‹ ${t.lesson.back}`, t.lesson.back, () => act.post({ type: 'step', lab: lab.id, step: step.id }));
}
