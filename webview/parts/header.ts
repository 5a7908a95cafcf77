/** The panel's header, with the lab's title, steps and servers. */

import { html, nothing, type TemplateResult } from 'lit';
import { builtInClient, codeChoices } from '../../src/common/course/client-choices.ts';
import { isSolved, type ShownResult, shownResults, staleLabel } from '../../src/common/course/exercise-results.ts';
import { learnedScenes, lessonSteps, sceneTitle } from '../../src/common/course/lesson-steps.ts';
import { isAppRun } from '../../src/common/course/service-lab-info.ts';
import { trackTitles } from '../../src/common/course/tracks.ts';
import type { LabInfo, SceneInfo } from '../../src/common/protocol/catalogue.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import type { LabServerStatus } from '../../src/common/protocol/panel-state.ts';
import { fallbackNotices, productLabel, runtimeLabel } from '../../src/common/servers/server-kinds.ts';
import { formatDuration } from '../../src/common/text/duration.ts';
import { shownOutcome } from '../../src/common/verdicts/scene-evidence.ts';
import { isBusy } from '../lesson/next-action.ts';
import type { RunModel } from '../model/run-model.ts';
import { clientTitle, type Frame, localize } from '../state/frame.ts';
import { challengeIn, isStepMode } from '../step/position.ts';
import { icons, outcomeIcons } from './icons.ts';

export function panelHeader(frame: Frame, lab: LabInfo): TemplateResult {
  return html`<header class="head">
    <div class="title-line">
      <h1><span class="dim">${localize(frame, trackTitles[lab.track])}</span><span class="dim separator" aria-hidden="true">›</span>${localize(frame, lab.title)}</h1>
      <ol class="dots" aria-label=${frame.t.lesson.steps}>${namedStep(frame, lab, 'idea')}${lab.scenes.map((scene, i) => [dot(frame, lab, scene, i), challengeDots(frame, lab, scene)])}
        ${namedStep(frame, lab, 'exercise')}${namedStep(frame, lab, 'recap')}</ol>
    </div>
  </header>`;
}

/**
 * Renders the line that summarizes the lab's servers and clients.
 * @param run the displayed run
 */
export function statusLine(frame: Frame, lab: LabInfo, run: RunModel | undefined): TemplateResult {
  const facts = runFacts(frame, run);
  return html`<div class="facts-line">
    ${servicesLine(frame, lab, run)}
    <span class="run-facts" title=${facts}>${facts}</span>
  </div>`;
}

function namedStep(frame: Frame, lab: LabInfo, step: 'idea' | 'exercise' | 'recap'): TemplateResult | typeof nothing {
  if (!lab.lesson) return nothing;
  const { view, t, act } = frame;
  const isCurrent = step === (view.page ?? (view.client === mine ? 'exercise' : undefined));
  const isDone = step === 'exercise' ? isSolved(lab, frame.exercise) : frame.lesson?.progress.done?.includes(step);
  return html`<li><button class="named-step ${isDone ? 'done' : ''}" aria-current=${isCurrent ? 'step' : 'false'} ?disabled=${isBusy(frame)}
    @click=${() => act.post({ type: 'step', lab: lab.id, step })}>${t.lesson[step === 'exercise' ? 'yourTurn' : step]}</button></li>`;
}

/** In a lesson, a scene's dot shows whether the scene has been completed. Otherwise it shows the selected code's result. */
function dot(frame: Frame, lab: LabInfo, scene: SceneInfo, index: number): TemplateResult {
  const { view, t, act, lesson } = frame;
  const current = scene.id === view.scene && view.page !== 'idea' && view.page !== 'recap' && !isStepMode(view);
  const results = shownResults(view.results, frame.exercise).filter((result) => result.scene === scene.id);
  const inLesson = lesson && (view.page || builtInClient(lab, view.client));
  const isDone = inLesson && learnedScenes(lab, lesson.progress).includes(scene.id);
  const shown = inLesson ? undefined : results.find(({ client }) => client === view.client);
  const summaries = codeChoices(lab).flatMap(({ id, title }) => {
    const result = results.find(({ client }) => client === id);
    return result || id === view.client ? `${localize(frame, title)}: ${resultText(frame, result)}` : [];
  });
  const label = `${index + 1} · ${localize(frame, sceneTitle(scene, results, lesson?.progress))}\n${summaries.join('\n')}`;
  return html`<li>
    <button class="dot ${isDone ? 'done' : resultClass(shown)}" aria-current=${current ? 'step' : 'false'} title=${label}
      aria-label=${`${t.scenes} ${label.replaceAll('\n', '. ')}`} ?disabled=${isBusy(frame)}
      @click=${() => act.post({ type: 'choose', scene: scene.id })}>${shown ? outcomeIcons[shownOutcome(shown)] : index + 1}</button>
  </li>`;
}

/** Renders the challenges that follow a scene. */
function challengeDots(frame: Frame, lab: LabInfo, scene: SceneInfo): TemplateResult[] {
  const { view, t, act, lesson } = frame;
  let previous: string | undefined;
  return lessonSteps(lab).flatMap((step) => {
    previous = step.scene ?? previous;
    const challenge = lab.challenges?.find(({ id }) => id === step.challenge);
    if (!challenge || previous !== scene.id) return [];
    const best = lesson?.progress.challenges?.[challenge.id]?.best;
    const label = [t.stepMode.challenge, localize(frame, challenge.title), best && t.stepMode.solved(best)]
      .filter(Boolean)
      .join(' · ');
    return html`<li><button class="challenge-step ${best === undefined ? '' : 'done'}" title=${label} aria-label=${label}
      aria-current=${challengeIn(view)?.id === challenge.id ? 'step' : 'false'} ?disabled=${isBusy(frame)}
      @click=${() => act.post({ type: 'step', lab: lab.id, step: step.id })}>${icons.flag}</button></li>`;
  });
}

function resultClass(result: ShownResult | undefined): string {
  if (!result) return 'none';
  return result.stale ? 'stale' : shownOutcome(result);
}

function resultText({ t, language }: Frame, result: ShownResult | undefined): string {
  if (!result) return t.sceneStates.none;
  if (result.stale) return `${t.sceneStates[shownOutcome(result)]}, ${staleLabel[language]}`;
  if (result.untested) return t.sceneStates.untested;
  return `${t.sceneStates[shownOutcome(result)]}, ${result.expected ? t.asExpected : t.notAsExpected}`;
}

/** Renders the lab's servers on a single line. */
function servicesLine(frame: Frame, lab: LabInfo, run: RunModel | undefined): TemplateResult {
  const { view, t } = frame;
  // Servers from a previously opened lab may still be running.
  const services = lab.services.flatMap(({ id }): LabServerStatus[] => {
    const live = view.services.filter((service) => service.id === id);
    // A stored run may have used another product than the one that is running now.
    const used = run?.header.services.find((service) => service.id === id && service.version !== '');
    if (!run || !used) return live;
    if (live.length > 0 || fallbackNotices([used]).length === 0) return live.map((status) => ({ ...status, ...used }));
    return [{ ...used, state: 'stopped', runtime: run.header.runtime, address: '' }];
  });
  const kinds = [...Map.groupBy(services, ({ kind }) => kind).values()];
  const each = services.map(
    ({ id, state, address }) => `${id}: ${[t.serviceStates[state], address].filter(Boolean).join(', ')}`,
  );
  const [first, second] = services;
  const where = first
    ? [localize(frame, runtimeLabel(first.runtime)), second ? '' : first.address].filter(Boolean)
    : [];
  return html`<span class="services" title=${each.join('\n')}>${kinds.map((alike) => kindOfService(frame, alike))}
    ${where.map((fact) => ` · ${fact}`)}</span>`;
}

/** Renders a single entry for all servers of one kind. The entry shows the state of the least healthy server. */
function kindOfService(frame: Frame, alike: readonly LabServerStatus[]): TemplateResult {
  const state =
    (['failed', 'starting', 'stopped'] as const).find((bad) => alike.some((one) => one.state === bad)) ?? 'ready';
  const version = alike.find((one) => one.version !== '')?.version ?? '';
  const count = alike.length > 1 ? `${alike.length} × ` : '';
  return html`<span class="service ${state}"><i class="state-dot" role="img" aria-label=${frame.t.serviceStates[state]}></i>${count}${localize(frame, productLabel({ kind: alike[0]?.kind ?? '', version }))}</span>`;
}

/** @param run the displayed run */
function runFacts(frame: Frame, run: RunModel | undefined): string {
  const { view, now, live, clock, t } = frame;
  const scene = view.lab?.scenes.find((s) => s.id === view.scene);
  const count = run?.clients.length ?? scene?.processes.length ?? 0;
  const facts = [view.lab?.track === 'locks' ? t.clientCount(count) : t.processCount(count)];
  if (run) {
    if (!isAppRun(run)) facts.push(clientTitle(frame, run));
    const libraries = new Set(
      run.header.services.flatMap(({ id, library }) =>
        library && run.service(id)?.keys.length ? [t.spokenBy(library)] : [],
      ),
    );
    facts.push(...libraries, formatDuration(live ? clock : now));
  }
  return facts.join(' · ');
}
