/** The selected scene's title and description. */
import { html, nothing, type TemplateResult } from 'lit';
import { isRevealed, sceneTitle } from '../../src/common/course/lesson-steps.ts';
import type { LabInfo, SceneInfo } from '../../src/common/protocol/catalogue.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import { questionIn } from '../descriptions/scene-question.ts';
import { isBusy } from '../lesson/next-action.ts';
import { type Frame, localize } from '../state/frame.ts';
import { icons } from './icons.ts';
import { inline, richText } from './markdown.ts';

/** @param hasRun whether the scene has been run, in which case {@link prose} shortens its description */
export function sceneCard(frame: Frame, lab: LabInfo, scene: SceneInfo, hasRun: boolean): TemplateResult {
  const { t, act } = frame;
  const number = lab.scenes.indexOf(scene) + 1;
  const busy = isBusy(frame);
  // A question that is asked again gets its neutral title back.
  const { page, results } = frame.view;
  const inLesson = page === 'question' ? sceneTitle(scene, []) : sceneTitle(scene, results, frame.lesson?.progress);
  const title = hasRun ? scene.title : inLesson;
  return html`<section class="scene" aria-labelledby="scene-title">
    <div class="scene-line"><h2 id="scene-title"><span class="number">${number}</span>${localize(frame, title)}</h2>
      ${
        hasRun
          ? html`<vscode-button appearance="icon" title=${t.share} aria-label=${t.share} @click=${() => act.post({ type: 'share' })}>${icons.share}</vscode-button>`
          : nothing
      }
      <vscode-button appearance="icon" title=${t.guide} aria-label=${t.guide} @click=${() => act.post({ type: 'guide' })}>${icons.book}</vscode-button>
      <vscode-button appearance="icon" title=${t.reset} aria-label=${t.reset} ?disabled=${busy} @click=${() => act.post({ type: 'reset' })}>${icons.restart}</vscode-button>
    </div>
    ${description(frame, scene, hasRun)}
  </section>`;
}

/** The guide's description may give the outcome away, so the lesson's client has its own. */
function description(frame: Frame, scene: SceneInfo, hasRun: boolean): TemplateResult | typeof nothing {
  const { client, page, results } = frame.view;
  if (page === 'fix' || (client === mine && !hasRun && !isRevealed(scene, results, frame.lesson?.progress)))
    return nothing;
  if (scene.lesson?.client !== client) return prose(frame, scene, hasRun);
  return prose(frame, { ...scene, text: scene.lesson.setup }, hasRun, localize(frame, scene.lesson.question));
}

/**
 * Renders a scene's description.
 * @param hasRun if true, only `question` or the sentence that says what to watch is shown until the user expands the text
 */
export function prose(frame: Frame, scene: SceneInfo, hasRun: boolean, question?: string): TemplateResult {
  const { t, act, folds } = frame;
  const whole = localize(frame, scene.text);
  const summary = question ?? questionIn(whole);
  const isOpen = !hasRun || summary === whole || folds.isOpen('scene') === true;
  if (isOpen) return html`<div class="prose">${richText(whole)}</div>`;
  return html`<div class="prose"><button class="whole" title=${t.wholeText} aria-label=${t.wholeText} aria-expanded="false"
    @click=${() => act.fold('scene', true)}>…</button> ${inline(summary)}</div>`;
}
