/** The exercise card, with the task, progress and hints. It is shown while the learner's code is selected. */
import { html, nothing, type TemplateResult } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import { type CheckStatus, checkStatus, searchLongerLabel } from '../../src/common/course/check-status.ts';
import { hintsFor } from '../../src/common/course/exercise-hints.ts';
import {
  asShownResult,
  currentOutcome,
  exerciseScenes,
  fileOfRevision,
  isChecking,
  type ShownResult,
  shownResults,
  staleLabel,
} from '../../src/common/course/exercise-results.ts';
import { isRevealed, sceneTitle } from '../../src/common/course/lesson-steps.ts';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import type { FromPanel } from '../../src/common/protocol/panel-messages.ts';
import { isSearchScene, searchSceneId } from '../../src/common/protocol/search-scenes.ts';
import type { Text } from '../../src/common/text/text.ts';
import { shownOutcome } from '../../src/common/verdicts/scene-evidence.ts';
import { type Frame, localize } from '../state/frame.ts';
import { fullTask, checkStrings as strings } from '../strings/exercise.ts';
import { codeCoverage } from './code-coverage.ts';
import { icons, outcomeIcons } from './icons.ts';
import { sourceLink } from './links.ts';
import { richText } from './markdown.ts';
import { sceneOfFailure } from './result-notice.ts';

type Action = Extract<FromPanel, { type: 'exercise' }>['action'];
/** The learner's result for a scene. It comes from the latest run, or from saved progress if there is no run. */
type State = 'holds' | 'violated' | 'unknown' | 'aborted' | 'untested' | 'marked' | 'running' | 'none';
type Status = { readonly state: State; readonly stale: boolean };

const signs = {
  ...outcomeIcons,
  marked: icons.check,
  untested: outcomeIcons.unknown,
  running: icons.play,
  none: icons.dash,
};

const statusSigns: Partial<Record<CheckStatus['state'], TemplateResult>> = { solved: icons.check, failed: icons.cross };

export function exerciseCard(frame: Frame, lab: LabInfo): TemplateResult | typeof nothing {
  const { t, view, exercise, act } = frame;
  if (view.client !== mine) return nothing;
  const file = exercise?.revision ? fileOfRevision(exercise.revision) : `${lab.id}.ts`;
  const hints = hintsFor(lab.exercise, file);
  const taken = Math.min(hints.length, exercise?.hints ?? 0);
  const done = exercise?.scenes[view.scene];
  const { state, label } = checkStatus(lab, exercise);
  const action = (id: Action, title: string, disabled = false): TemplateResult =>
    html`<button class="quiet" ?disabled=${disabled} @click=${() => act.post({ type: 'exercise', action: id })}>${title}</button>`;
  const items = exerciseScenes(lab).map((scene) =>
    resultItem(frame, scene.id, localize(frame, sceneTitle(scene, view.results, frame.lesson?.progress))),
  );
  return html`<section class="exercise card" aria-label=${localize(frame, strings.card)}>
    <div id="exercise-title" class=${exercise ? nothing : 'is-loading'}>
      <p class="check-status ${state}" role="status" aria-busy=${state === 'checking' && Boolean(exercise?.check?.count?.done)}>${statusSigns[state]}${localize(frame, label)}</p>
      <button class="quiet" title=${t.openFile} @click=${() => act.post({ type: 'exercise', action: 'open' })}>${file}</button>
    </div>
    ${state === 'checking' ? activity(frame, label) : outcome(frame, lab, state === 'solved')}
    <ol class="passes" aria-label=${t.exerciseScenes}>${items}${lab.searched ? resultItem(frame, searchSceneId, t.everyPlace) : nothing}</ol>
    <div class="exercise-links">
      ${taskText(frame, lab)}
      ${action('hint', taken === 0 ? t.hint : t.nextHint, taken === hints.length)}
      ${action('solution', t.solution)}
      ${lab.exercise.languages?.length ? action('language', t.changeLanguage) : nothing}
      ${done === 'passed' || isSearchScene(view.scene) ? nothing : action('done', done === 'marked' ? t.takeMarkBack : t.markDone)}
    </div>
    <ol class="hints" aria-live="polite">${hints.slice(0, taken).map((hint, i) => hintLine(frame, hint, i, taken))}</ol>
  </section>`;
}

/** Returns whether the card must leave room for a run or a check's result. */
function isCompact({ model, view, exercise }: Frame): boolean {
  return exercise?.check !== undefined || (model?.header.client === mine && model.header.scene === view.scene);
}

/** The lab's summary of the task says which scenes fail. */
function taskText(frame: Frame, lab: LabInfo): TemplateResult {
  const { text, task } = lab.exercise;
  const mayTell = exerciseScenes(lab).every((scene) => isRevealed(scene, frame.view.results, frame.lesson?.progress));
  return html`<details ?open=${!isCompact(frame)}><summary>${localize(frame, strings.task)}</summary>
    <div class="prose">${richText(localize(frame, mayTell ? text : strings.neutralTask))}</div>
    ${task ? html`<details class="task"><summary>${localize(frame, fullTask)}</summary><pre tabindex="0">${localize(frame, task)}</pre></details>` : nothing}
  </details>`;
}

function activity(frame: Frame, label: Text): TemplateResult {
  const { count, note, revision } = frame.exercise?.check ?? {};
  return html`${count ? html`<progress aria-label=${localize(frame, label)} max=${count.total} value=${count.done}></progress>` : nothing}
    ${noteLine(frame, revision === frame.exercise?.revision ? note : strings.edited)}`;
}

/** Says what the last check did and did not test, or why the code does not compile. */
function outcome(frame: Frame, lab: LabInfo, solved: boolean): TemplateResult {
  const { phase, note, tested, problems = [] } = frame.exercise?.check ?? {};
  if (problems.length > 0) {
    return html`${problems.slice(0, 3).map(({ message, ...line }) => html`<p class="check-note">${sourceLink(frame, line)} ${message}</p>`)}`;
  }
  const scenes = exerciseScenes(lab);
  const untested = scenes.filter(({ id }) => currentOutcome(frame.exercise, id) === 'untested').length;
  const [summary, longerSummary] = phase === 'longer' ? [tested, note] : [note];
  const search = html`${noteLine(frame, summary)}${codeCoverage(frame)}`;
  const longer = html`<p class="check-note dim"><button class="quiet" @click=${() => frame.act.post({ type: 'exercise', action: 'longer' })}>${localize(frame, searchLongerLabel)}</button>
    · ${localize(frame, longerSummary ?? strings.longer)}</p>`;
  return html`${solved ? noteLine(frame, strings.passed(scenes.length - untested, Boolean(lab.searched))) : nothing}
    ${solved ? noteLine(frame, frame.exercise?.check?.untested) : nothing}
    ${untested > 0 ? noteLine(frame, strings.untested(untested)) : nothing}
    ${solved && lab.searched ? longer : nothing}
    ${solved && summary ? html`<details class="search-details"><summary>${localize(frame, strings.searchDetails)}</summary>${search}</details>` : search}`;
}

function noteLine(frame: Frame, note: Text | undefined): TemplateResult | typeof nothing {
  return note ? html`<p class="check-note dim">${localize(frame, note)}</p>` : nothing;
}

/** Renders a hint. The latest hint is expanded while there is room, or when the learner requests it. */
function hintLine(frame: Frame, hint: Text, i: number, taken: number): TemplateResult {
  const length = frame.view.lab?.exercise.hints.length ?? 0;
  return html`<li>${keyed(
    `${taken} ${frame.model?.header.run}`,
    html`<details ?open=${i === taken - 1 && !isCompact(frame)}>
    <summary>${frame.t.hintNumber(i + 1, length)}</summary>${richText(localize(frame, hint))}
  </details>`,
  )}</li>`;
}

/** Renders a checklist item, which opens its failure or else its scene. */
function resultItem(frame: Frame, scene: string, title: string): TemplateResult {
  const { state, stale } = sceneStatus(frame, scene);
  const label = state === 'running' ? localize(frame, strings.running) : frame.t.sceneStates[state];
  const failed = state === 'violated' ? sceneOfFailure(frame, scene) : undefined;
  const open = (): void => frame.act.post(failed ? { type: 'failure', scene: failed } : { type: 'choose', scene });
  const content = html`<span class="sign" role="img" aria-label=${label}>${signs[state]}</span>${title}
    ${stale ? html`<span class="stale-label">${localize(frame, staleLabel)}</span>` : nothing}`;
  return html`<li class=${stale ? 'stale' : state} aria-current=${scene === frame.view.scene ? 'step' : 'false'} title=${label}>
    ${failed || scene !== searchSceneId ? html`<button ?disabled=${frame.live} @click=${open}>${content}</button>` : content}</li>`;
}

function savedResult({ exercise }: Frame, scene: string): ShownResult | undefined {
  const saved = exercise?.results?.[scene];
  return saved && asShownResult(scene, saved);
}

function statusOf(result: ShownResult | undefined): Status {
  return {
    state: result?.untested ? 'untested' : result ? shownOutcome(result) : 'none',
    stale: result?.stale ?? false,
  };
}

function sceneStatus(frame: Frame, scene: string): Status {
  const { view, exercise } = frame;
  const check = isChecking(exercise) ? exercise?.check : undefined;
  if (check?.pending?.includes(scene)) return { state: 'running', stale: false };
  // A replay that passes is not a result of the search.
  if (scene === searchSceneId) return statusOf(savedResult(frame, scene));
  const latest = shownResults(view.results, exercise).find((one) => one.scene === scene && one.client === mine);
  const result = latest ?? savedResult(frame, scene);
  const isMarked = exercise?.scenes[scene] === 'marked' && (!result || result.stale);
  return isMarked ? { state: 'marked', stale: false } : statusOf(result);
}
