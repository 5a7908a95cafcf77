/** The exercise card, with the task, progress and hints. It is shown while the learner's code is selected. */
import { html, nothing, type TemplateResult } from 'lit';
import type { LabInfo, SceneInfo } from '../../src/protocol/catalogue.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import type { FromPanel } from '../../src/protocol/panel-messages.ts';
import type { Text } from '../../src/protocol/text.ts';
import { type Frame, say } from '../state/frame.ts';
import { codeCoverage } from './code-coverage.ts';
import { icons, outcomeIcons } from './icons.ts';
import { richText } from './markdown.ts';

type Action = Extract<FromPanel, { type: 'exercise' }>['action'];
/** The learner's result for a scene. It comes from the latest run, or from saved progress if there is no run. */
type State = 'holds' | 'violated' | 'unknown' | 'aborted' | 'untested' | 'passed' | 'marked' | 'none';

const signs = {
  ...outcomeIcons,
  passed: icons.check,
  marked: icons.check,
  untested: outcomeIcons.unknown,
  none: icons.dash,
};

export function exerciseCard(frame: Frame, lab: LabInfo): TemplateResult | typeof nothing {
  const { t, view, act } = frame;
  if (view.client !== mine) return nothing;
  const { hints, text } = lab.exercise;
  const taken = Math.min(hints.length, frame.exercise?.hints ?? 0);
  const scenes = lab.scenes.filter(({ beyond }) => !beyond);
  const states = scenes.map((scene) => stateOf(frame, scene));
  const done = frame.exercise?.scenes[view.scene];
  const allHold = states.every((state) => state === 'holds' || state === 'passed' || state === 'untested');
  const isSolved = allHold && (!lab.searched || frame.exercise?.places === true);
  const ask = (action: Action) => () => act.post({ type: 'exercise', action });
  return html`<section class="exercise card" aria-labelledby="exercise-title">
    <h3 id="exercise-title">${t.exercise}<span class="dim">${view.mine?.split(/[/\\]/).at(-1) ?? `${lab.id}.ts`}</span></h3>
    <div class="prose">${richText(say(frame, text))}</div>
    <ol class="passes" aria-label=${t.exerciseScenes}>${scenes.map((scene, i) => sceneState(frame, scene, states[i] ?? 'none'))}${lab.searched ? searchState(frame) : nothing}</ol>
    ${allHold ? html`<p class="all-hold">${states.includes('untested') ? t.noneFails : t.allHold}${lab.searched && !frame.exercise?.places ? ` ${t.tryPlaces}` : nothing}</p>` : nothing}
    ${codeCoverage(frame)}
    <div class="actions">
      ${isSolved ? html`<vscode-button @click=${ask('next')}>${t.nextLab} ›</vscode-button>` : nothing}
      ${lab.searched ? html`<vscode-button appearance=${allHold && !isSolved ? 'primary' : 'secondary'} @click=${ask('break')}>${t.breakIt}</vscode-button>` : nothing}
      <vscode-button appearance="secondary" @click=${ask('open')}>${t.openFile}</vscode-button>
      <vscode-button appearance="secondary" ?disabled=${taken === hints.length} @click=${ask('hint')}>${taken === 0 ? t.hint : t.nextHint}</vscode-button>
      <vscode-button appearance="secondary" @click=${ask('solution')}>${t.solution}</vscode-button>
      <vscode-button appearance="secondary" ?disabled=${done === 'passed'} @click=${ask('done')}>${done === 'marked' ? t.takeMarkBack : t.markDone}</vscode-button>
    </div>
    <ol class="hints" aria-live="polite">${hints.slice(0, taken).map((hint, i) => hintLine(frame, hint, i, taken))}</ol>
  </section>`;
}

/** Renders a hint. Only the latest hint is expanded, which leaves room for the timeline. */
function hintLine(frame: Frame, hint: Text, i: number, taken: number): TemplateResult {
  const length = frame.view.lab?.exercise.hints.length ?? 0;
  return html`<li><details ?open=${i === taken - 1}>
    <summary>${frame.t.hintNumber(i + 1, length)}</summary>${richText(say(frame, hint))}
  </details></li>`;
}

function sceneState(frame: Frame, scene: SceneInfo, state: State): TemplateResult {
  const label = frame.t.sceneStates[state];
  return html`<li class=${state} aria-current=${scene.id === frame.view.scene ? 'step' : 'false'} title=${label}>
    <span class="sign" role="img" aria-label=${label}>${signs[state]}</span>${say(frame, scene.title)}</li>`;
}

/** Shows whether the code has passed a complete fault search. */
function searchState({ t, exercise }: Frame): TemplateResult {
  const state = exercise?.places ? 'passed' : 'none';
  return html`<li class=${state} title=${t.sceneStates[state]}>
    <span class="sign" role="img" aria-label=${t.sceneStates[state]}>${signs[state]}</span>${t.everyPlace}</li>`;
}

function stateOf({ view, exercise }: Frame, scene: SceneInfo): State {
  const last = view.results.findLast((result) => result.scene === scene.id && result.client === mine);
  if (last) return last.untested ? 'untested' : last.outcome;
  const saved = exercise?.scenes[scene.id] ?? 'none';
  return saved !== 'passed' && exercise?.untested?.includes(scene.id) ? 'untested' : saved;
}
