/** The list of a run's steps. Clicking a step or pressing an arrow key moves the playhead. */

import { html, nothing, type TemplateResult } from 'lit';
import { isAppRun } from '../../src/common/course/service-lab-info.ts';
import { timeLabel } from '../descriptions/time-label.ts';
import type { RunModel } from '../model/run-model.ts';
import { type Frame, localize } from '../state/frame.ts';
import { type StoryStep, stepAt, storyOf } from '../story/story.ts';
import { moveSelection } from './arrow-keys.ts';
import { sourceLink } from './links.ts';
import { inline } from './markdown.ts';

export function storyCard(frame: Frame, model: RunModel): TemplateResult | typeof nothing {
  const { t, at, live } = frame;
  const steps = live ? [] : storyOf(model);
  if (steps.length === 0) return nothing;
  const now = stepAt(steps, at);
  return html`<ol class="story ${frame.lanes === 'cramped' ? 'cramped' : ''}" aria-label=${t.story.title} @keydown=${moveSelection}>
    ${steps.map((step, i) => item(frame, model, step, i, now))}
  </ol>
  ${frame.lanes === 'cramped' ? html`<p class="story-now" aria-hidden="true">${stepText(frame, model, steps[Math.max(now, 0)])}</p>` : nothing}`;
}

/** The steps of a user's service quote its data, which is not Markdown. */
function stepText(frame: Frame, model: RunModel, step: StoryStep | undefined): unknown {
  const description = step ? localize(frame, step.text) : '';
  return isAppRun(model) ? description : inline(description);
}

function item(frame: Frame, model: RunModel, step: StoryStep, index: number, now: number): TemplateResult {
  const { act } = frame;
  const { line, seen, time, isCause } = step;
  const isNow = index === now;
  const known = model.verdict?.line;
  // The verdict already links to its own source line.
  const place = isNow && line && !(known?.file === line.file && known.line === line.line) ? line : undefined;
  return html`<li class="${isNow ? 'now' : ''} ${isCause ? 'cause' : ''} ${place ? 'has-place' : ''}">
    <button aria-current=${isNow ? 'step' : 'false'} tabindex=${index === Math.max(now, 0) ? 0 : -1}
      @click=${() => act.seek(seen, line ?? step.did)}><i aria-hidden="true">${index + 1}</i><span>${stepText(frame, model, step)}</span><time>${timeLabel(frame, time)}</time></button>
    ${place ? sourceLink(frame, place) : nothing}
  </li>`;
}
