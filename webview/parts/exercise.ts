/** The exercise card, with the task, progress and hints. It is shown while the learner's code is selected. */
import { html, nothing, type TemplateResult } from 'lit';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import { hintsFor } from '../../src/common/protocol/exercise-hints.ts';
import {
  asShownResult,
  fileOfRevision,
  type ShownResult,
  shownResults,
  staleLabel,
} from '../../src/common/protocol/exercise-results.ts';
import type { FromPanel } from '../../src/common/protocol/panel-messages.ts';
import { isSearchScene, searchSceneId } from '../../src/common/protocol/search-result.ts';
import type { Text } from '../../src/common/protocol/text.ts';
import { type Frame, localize } from '../state/frame.ts';
import { fullTask, resultStrings } from '../strings/exercise.ts';
import { codeCoverage } from './code-coverage.ts';
import { icons, outcomeIcons } from './icons.ts';
import { richText } from './markdown.ts';
import { failureNotice } from './result-notice.ts';

type Action = Extract<FromPanel, { type: 'exercise' }>['action'];
/** The learner's result for a scene. It comes from the latest run, or from saved progress if there is no run. */
type State = 'holds' | 'violated' | 'unknown' | 'aborted' | 'untested' | 'marked' | 'none';
type Status = { readonly state: State; readonly stale: boolean };

const signs = {
  ...outcomeIcons,
  marked: icons.check,
  untested: outcomeIcons.unknown,
  none: icons.dash,
};

export function exerciseCard(frame: Frame, lab: LabInfo): TemplateResult | typeof nothing {
  const { t, view, act } = frame;
  if (view.client !== mine) return nothing;
  const { text, task, languages = [] } = lab.exercise;
  const file = frame.exercise?.revision ? fileOfRevision(frame.exercise.revision) : `${lab.id}.ts`;
  const hints = hintsFor(lab.exercise, file);
  const taken = Math.min(hints.length, frame.exercise?.hints ?? 0);
  const scenes = lab.scenes
    .filter(({ id, beyond }) => !beyond && !isSearchScene(id))
    .map((scene) => ({ ...scene, ...sceneStatus(frame, scene.id) }));
  const search = statusOf(savedResult(frame, searchSceneId));
  const searchState = search.stale ? 'none' : search.state;
  const done = frame.exercise?.scenes[view.scene];
  const allHold =
    searchState !== 'violated' &&
    scenes.every(({ state, stale }) => !stale && (state === 'holds' || state === 'untested'));
  const isSolved = allHold && (!lab.searched || searchState === 'holds');
  const ask = (action: Action) => () => act.post({ type: 'exercise', action });
  return html`<section class="exercise card" aria-labelledby="exercise-title">
    <h3 id="exercise-title">${t.exercise}<span class="dim">${file}</span></h3>
    <div class="prose">${richText(localize(frame, text))}</div>
    ${task ? html`<details class="task"><summary>${localize(frame, fullTask)}</summary><pre tabindex="0">${localize(frame, task)}</pre></details>` : nothing}
    <ol class="passes" aria-label=${t.exerciseScenes}>${scenes.map((scene) => resultItem(frame, scene.id, localize(frame, scene.title), scene))}${lab.searched ? resultItem(frame, searchSceneId, t.everyPlace, search) : nothing}</ol>
    ${allHold ? html`<p class="all-hold">${scenes.some(({ state }) => state === 'untested') ? t.noneFails : t.allHold}${isSolved ? nothing : ` ${t.tryPlaces}`}</p>` : nothing}
    ${searchState === 'violated' ? failureNotice(frame, searchSceneId) : nothing}
    ${[...scenes, search].some(({ stale }) => stale) ? html`<p class="stale-results dim">${localize(frame, resultStrings.staleResults)}</p>` : nothing}
    ${codeCoverage(frame)}
    <div class="actions">
      ${isSolved ? html`<vscode-button @click=${ask('next')}>${t.nextLab} ›</vscode-button>` : nothing}
      ${lab.searched ? html`<vscode-button appearance=${allHold && !isSolved ? 'primary' : 'secondary'} @click=${ask('check')}>${t.breakIt}</vscode-button>` : nothing}
      <vscode-button appearance="secondary" @click=${ask('open')}>${t.openFile}</vscode-button>
      <vscode-button appearance="secondary" ?disabled=${taken === hints.length} @click=${ask('hint')}>${taken === 0 ? t.hint : t.nextHint}</vscode-button>
      <vscode-button appearance="secondary" @click=${ask('solution')}>${t.solution}</vscode-button>
      <vscode-button appearance="secondary" ?disabled=${done === 'passed' || isSearchScene(view.scene)} @click=${ask('done')}>${done === 'marked' ? t.takeMarkBack : t.markDone}</vscode-button>
      ${languages.length > 0 ? html`<vscode-button appearance="secondary" @click=${ask('language')}>${t.changeLanguage}</vscode-button>` : nothing}
    </div>
    <ol class="hints" aria-live="polite">${hints.slice(0, taken).map((hint, i) => hintLine(frame, hint, i, taken))}</ol>
  </section>`;
}

/** Renders a hint. Only the latest hint is expanded, which leaves room for the timeline. */
function hintLine(frame: Frame, hint: Text, i: number, taken: number): TemplateResult {
  const length = frame.view.lab?.exercise.hints.length ?? 0;
  return html`<li><details ?open=${i === taken - 1}>
    <summary>${frame.t.hintNumber(i + 1, length)}</summary>${richText(localize(frame, hint))}
  </details></li>`;
}

function resultItem(frame: Frame, scene: string, title: string, { state, stale }: Status): TemplateResult {
  const label = frame.t.sceneStates[state];
  return html`<li class=${stale ? 'stale' : state} aria-current=${scene === frame.view.scene ? 'step' : 'false'} title=${label}>
    <span class="sign" role="img" aria-label=${label}>${signs[state]}</span>${title}
    ${stale ? html`<span class="stale-label">${localize(frame, staleLabel)}</span>` : nothing}</li>`;
}

function savedResult({ exercise }: Frame, scene: string): ShownResult | undefined {
  const saved = exercise?.results?.[scene];
  return saved && asShownResult(scene, saved);
}

function statusOf(result: ShownResult | undefined): Status {
  return { state: result?.untested ? 'untested' : (result?.outcome ?? 'none'), stale: result?.stale ?? false };
}

function sceneStatus(frame: Frame, scene: string): Status {
  const { view, exercise } = frame;
  const latest = shownResults(view.results, exercise).find((one) => one.scene === scene && one.client === mine);
  const result = latest ?? savedResult(frame, scene);
  const isMarked = exercise?.scenes[scene] === 'marked' && (!result || result.stale);
  return isMarked ? { state: 'marked', stale: false } : statusOf(result);
}
