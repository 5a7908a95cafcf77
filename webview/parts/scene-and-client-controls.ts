/** The selected scene's description and controls. */
import { html, nothing, type TemplateResult } from 'lit';
import type { LabInfo, SceneInfo } from '../../src/common/protocol/catalogue.ts';
import { codeChoices } from '../../src/common/protocol/client-choices.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import { questionIn } from '../descriptions/scene-question.ts';
import { type Frame, localize } from '../state/frame.ts';
import { icons } from './icons.ts';
import { inline, richText } from './markdown.ts';

/** @param hasRun whether the scene has been run, in which case {@link prose} shortens its description */
export function sceneCard(frame: Frame, lab: LabInfo, scene: SceneInfo, hasRun: boolean): TemplateResult {
  const { t, act, view } = frame;
  const number = lab.scenes.indexOf(scene) + 1;
  const busy = view.phase === 'running' || view.phase === 'stopping';
  return html`<section class="scene" aria-labelledby="scene-title">
    <div class="scene-line"><h2 id="scene-title"><span class="number">${number}</span>${localize(frame, scene.title)}</h2>
      ${
        hasRun
          ? html`<vscode-button appearance="icon" title=${t.share} aria-label=${t.share} @click=${() => act.post({ type: 'share' })}>${icons.share}</vscode-button>`
          : nothing
      }
      <vscode-button appearance="icon" title=${t.guide} aria-label=${t.guide} @click=${() => act.post({ type: 'guide' })}>${icons.book}</vscode-button>
      <vscode-button appearance="icon" title=${t.reset} aria-label=${t.reset} ?disabled=${busy} @click=${() => act.post({ type: 'reset' })}>${icons.restart}</vscode-button>
      ${nextButton(frame, lab, number)}
    </div>
    ${prose(frame, scene, hasRun)}
    <div class="actions">
      ${runButton(frame)} ${clientChoice(frame, lab)} ${libraryChoice(frame, lab)}
    </div>
  </section>`;
}

/**
 * Renders the button that selects the next scene or, after the last scene, the learner's code.
 * @param number the current scene's number, starting at 1
 */
function nextButton({ t, act, view, language }: Frame, lab: LabInfo, number: number): TemplateResult | typeof nothing {
  const next = lab.scenes[number];
  if (!next && view.client === mine) return nothing;
  const [label, name, title, choice] = next
    ? [t.next, t.nextScene, next.title[language], { scene: next.id }]
    : [t.yourCode, t.yourCode, '', { client: mine }];
  return html`<vscode-button appearance="secondary" class="next" ?disabled=${view.phase === 'running' || view.phase === 'stopping'}
    aria-label=${name} title=${title} @click=${() => act.post({ type: 'choose', ...choice })}>${label} ›</vscode-button>`;
}

/**
 * Renders a scene's description.
 * @param hasRun if true, only the sentence that says what to watch is shown until the user expands the text
 */
export function prose(frame: Frame, scene: SceneInfo, hasRun: boolean): TemplateResult {
  const { t, act, folds } = frame;
  const whole = localize(frame, scene.text);
  const summary = questionIn(whole);
  const isOpen = !hasRun || summary === whole || folds.isOpen('scene') === true;
  if (isOpen) return html`<div class="prose">${richText(whole)}</div>`;
  return html`<div class="prose"><button class="whole" title=${t.wholeText} aria-label=${t.wholeText} aria-expanded="false"
    @click=${() => act.fold('scene', true)}>…</button> ${inline(summary)}</div>`;
}

function runButton({ t, act, view }: Frame): TemplateResult {
  if (view.phase === 'running' || view.phase === 'stopping') {
    const stopping = view.phase === 'stopping';
    return html`<vscode-button class="run stop" ?disabled=${stopping} @click=${() => act.post({ type: 'abort' })}>
      <span slot="start">${icons.stop}</span>${stopping ? t.stopping : t.stop}</vscode-button>`;
  }
  return html`<vscode-button class="run" ?disabled=${view.phase === 'starting'} @click=${() => act.post({ type: 'run' })}>
    <span slot="start">${icons.play}</span>${t.run}</vscode-button>`;
}

/**
 * Renders the client selector. Radio buttons make it easy to compare the naive and reference clients, which is the main
 * purpose of a lab.
 */
function clientChoice(frame: Frame, lab: LabInfo): TemplateResult {
  const { view, t, act } = frame;
  const busy = view.phase === 'running' || view.phase === 'stopping';
  const choices = codeChoices(lab).filter(({ whose }) => whose !== 'library');
  const focused = choices.find(({ id }) => id === view.client) ?? choices[0];
  const choose = (client: string): void => {
    if (client !== view.client) act.post({ type: 'choose', client });
  };
  const keys = (e: KeyboardEvent): void => {
    const by =
      e.key === 'ArrowRight' || e.key === 'ArrowDown' ? 1 : e.key === 'ArrowLeft' || e.key === 'ArrowUp' ? -1 : 0;
    if (by === 0) return;
    e.preventDefault();
    const { length } = choices;
    const at = (choices.findIndex((c) => c.id === view.client) + by + length) % length;
    const client = choices[at];
    if (!client) return;
    choose(client.id);
    (e.currentTarget as Element).querySelectorAll<HTMLElement>('[role=radio]')[at]?.focus();
  };
  return html`<div class="choice" role="radiogroup" aria-label=${t.code} @keydown=${keys}>
    ${choices.map(
      (client) => html`<button role="radio" aria-checked=${client.id === view.client} ?disabled=${busy}
        tabindex=${client === focused ? 0 : -1} @click=${() => choose(client.id)}>${localize(frame, client.title)}</button>`,
    )}
  </div>`;
}

/** Renders the dropdown for running the scene with a third-party library, such as Redisson. */
function libraryChoice(frame: Frame, lab: LabInfo): TemplateResult | typeof nothing {
  const { view, t, act } = frame;
  const libraries = codeChoices(lab).filter(({ whose }) => whose === 'library');
  if (libraries.length === 0) return nothing;
  const isChosen = libraries.some(({ id }) => id === view.client);
  return html`<select class="library ${isChosen ? 'chosen' : ''}" aria-label=${t.whichLibrary} title=${t.whichLibrary}
    ?disabled=${view.phase === 'running' || view.phase === 'stopping'}
    @change=${(e: Event) => act.post({ type: 'choose', client: (e.target as HTMLSelectElement).value })}>
    <option value="" disabled .selected=${!isChosen}>${t.library}</option>
    ${libraries.map(({ id, title }) => html`<option value=${id} .selected=${id === view.client}>${localize(frame, title)}</option>`)}
  </select>`;
}
