/** The panel's header, with the lab's title, scene results and servers. */

import { html, type TemplateResult } from 'lit';
import { isAppRun } from '../../src/common/protocol/app/lab-info.ts';
import type { LabInfo, SceneInfo } from '../../src/common/protocol/catalogue.ts';
import { codeChoices } from '../../src/common/protocol/client-choices.ts';
import { formatDuration } from '../../src/common/protocol/duration.ts';
import { type ShownResult, shownResults, staleLabel } from '../../src/common/protocol/exercise-results.ts';
import type { LabServerStatus, View } from '../../src/common/protocol/panel-state.ts';
import { shownOutcome } from '../../src/common/protocol/scene-evidence.ts';
import { serverName } from '../../src/common/protocol/server-kinds.ts';
import type { RunModel } from '../model/run-model.ts';
import { clientTitle, type Frame, localize } from '../state/frame.ts';
import type { Strings } from '../strings/strings.ts';
import { outcomeIcons } from './icons.ts';

export function panelHeader(frame: Frame, lab: LabInfo): TemplateResult {
  return html`<header class="head">
    <div class="title-line">
      <h1><span class="dim">${frame.t.tracks[lab.track]}</span><span class="dim separator" aria-hidden="true">›</span>${localize(frame, lab.title)}</h1>
      <ol class="dots" aria-label=${frame.t.scenes}>${lab.scenes.map((scene, i) => dot(frame, lab, scene, i))}</ol>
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
    ${servicesLine(frame, lab)}
    <span class="run-facts" title=${facts}>${facts}</span>
  </div>`;
}

function dot(frame: Frame, lab: LabInfo, scene: SceneInfo, index: number): TemplateResult {
  const { view, t, act } = frame;
  const current = scene.id === view.scene;
  const choices = codeChoices(lab).filter(
    ({ id, whose }) => whose === 'lab' || (whose === 'learner' ? shownAtAll(view, id) : id === view.client),
  );
  const all = shownResults(view.results, frame.exercise);
  const results = choices.map((client) => all.find((r) => r.scene === scene.id && r.client === client.id));
  const shown = all.find((r) => r.scene === scene.id && r.client === view.client);
  const summaries = choices.map((client, i) => `${localize(frame, client.title)}: ${resultText(frame, results[i])}`);
  const label = `${index + 1} · ${localize(frame, scene.title)}\n${summaries.join('\n')}`;
  return html`<li>
    <button class="dot ${resultClass(shown)}" aria-current=${current ? 'step' : 'false'} title=${label}
      aria-label=${`${t.scenes} ${label.replaceAll('\n', '. ')}`} ?disabled=${view.phase === 'running' || view.phase === 'stopping'}
      @click=${() => act.post({ type: 'choose', scene: scene.id })}>${shown ? outcomeIcons[shownOutcome(shown)] : index + 1}</button>
    <span class="pips" aria-hidden="true">${results.map((r) => html`<i class=${resultClass(r)}></i>`)}</span>
  </li>`;
}

/**
 * Returns whether to show a result marker for the learner's code. The marker appears once the code is selected or has
 * been run.
 */
function shownAtAll({ client, results }: View, id: string): boolean {
  return client === id || results.some((result) => result.client === id);
}

function resultClass(result: ShownResult | undefined): string {
  if (!result) return 'none';
  return result.stale ? 'stale' : shownOutcome(result);
}

function resultText({ t, language }: Frame, result: ShownResult | undefined): string {
  if (!result) return t.sceneStates.none;
  if (result.stale) return `${t.sceneStates[shownOutcome(result)]}, ${staleLabel[language]}`;
  if (result.untested) return t.sceneStates.untested;
  return `${t.sceneStates[result.outcome]}, ${result.expected ? t.asExpected : t.notAsExpected}`;
}

/** Renders the lab's servers on a single line, so that the buttons below do not move while the servers are starting. */
function servicesLine({ view, t }: Frame, lab: LabInfo): TemplateResult {
  // Servers from a previously opened lab may still be running.
  const services = lab.services.flatMap(({ id }) => view.services.filter((service) => service.id === id));
  const kinds = [...Map.groupBy(services, ({ kind }) => kind).values()];
  const each = services.map(
    ({ id, state, address }) => `${id}: ${[t.serviceStates[state], address].filter(Boolean).join(', ')}`,
  );
  const [first, second] = services;
  const where = first ? [first.runtime, second ? '' : first.address].filter(Boolean) : [];
  return html`<span class="services" title=${each.join('\n')}>${kinds.map((alike) => kindOfService(t, alike))}
    ${where.map((fact) => ` · ${fact}`)}</span>`;
}

/** Renders a single entry for all servers of one kind. The entry shows the state of the least healthy server. */
function kindOfService(t: Strings, alike: readonly LabServerStatus[]): TemplateResult {
  const state =
    (['failed', 'starting', 'stopped'] as const).find((bad) => alike.some((one) => one.state === bad)) ?? 'ready';
  const version = alike.find((one) => one.version !== '')?.version ?? '';
  const count = alike.length > 1 ? `${alike.length} × ` : '';
  return html`<span class="service ${state}"><i class="state-dot" role="img" aria-label=${t.serviceStates[state]}></i>${count}${serverName(alike[0]?.kind ?? '')} ${version}</span>`;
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
