/** The page of a code review or an incident. The host decides its content. */
import { html, nothing, type TemplateResult } from 'lit';
import type { FromPanel } from '../../src/common/protocol/panel-messages.ts';
import type { PracticePage } from '../../src/common/protocol/practice.ts';
import { languageChoice, languageNote } from '../lesson/language.ts';
import { nextButton } from '../parts/action-bar.ts';
import { failureNote } from '../parts/empty-state.ts';
import { link } from '../parts/links.ts';
import { inline, richText } from '../parts/markdown.ts';
import { tooltip } from '../parts/tooltip.ts';
import { run } from '../run-view.ts';
import { type Frame, localize } from '../state/frame.ts';

type Action = PracticePage['others'][number];

const messageOf = ({ id }: Action): FromPanel => ({ type: 'practice', action: id });

export function practicePage(frame: Frame, page: PracticePage): TemplateResult {
  const { act, model, view } = frame;
  const { next, others, parts, status, showsRun } = page;
  const buttons = others.map(
    (action) =>
      html`<vscode-button appearance="secondary" @click=${() => act.post(messageOf(action))}>${localize(frame, action.label)}</vscode-button>`,
  );
  return html`<div class="action-bar">${nextButton(frame, { ...next, label: localize(frame, next.label), message: messageOf(next) })}${buttons}</div>
    ${practiceHeader(frame, page)}
    <p class="practice-status dim" role="status">${status && html`<span class="recording" aria-hidden="true"></span>${localize(frame, status)}`}</p>
    <section class="lesson practice" aria-live="polite">${parts.map((one) => part(frame, one))}</section>
    ${view.lab?.reviews && !page.marks && !status ? languageChoice(frame) : nothing}
    ${view.lab && languageNote(frame, view.lab)} ${failureNote(frame)}
    ${showsRun && model ? run(frame, model, nothing) : nothing} ${tooltip(frame)}`;
}

export function practiceHeader(frame: Frame, { kind, title, steps, status }: PracticePage): TemplateResult {
  const items = steps.map(
    (step) => html`<li><button class="named-step ${step.state}" aria-current=${step.isCurrent ? 'step' : 'false'}
      ?disabled=${step.state === 'locked' || status !== undefined} @click=${() => frame.act.post(messageOf(step))}>${localize(frame, step.label)}</button></li>`,
  );
  return html`<header class="head"><div class="title-line">
    <h1><span class="dim">${localize(frame, kind)}</span><span class="dim separator" aria-hidden="true">›</span>${localize(frame, title)}</h1>
    ${items.length > 0 ? html`<ol class="dots" aria-label=${frame.t.lesson.steps}>${items}</ol>` : nothing}
  </div></header>`;
}

function part(
  frame: Frame,
  { heading, text, output, tone, options, links }: PracticePage['parts'][number],
): TemplateResult {
  const choose = (action: Action) => (): void => frame.act.post(messageOf(action));
  const labelOf = ({ label }: Action): string => localize(frame, label);
  return html`<div class=${tone ? `answer-note is-${tone}` : nothing}>
    ${heading && html`<h2>${inline(localize(frame, heading))}</h2>`} ${text && richText(localize(frame, text))}
    ${output ? html`<pre tabindex="0">${output}</pre>` : nothing}
    ${options && html`<div class="prediction" role="group">${options.map((one) => html`<button @click=${choose(one)}>${inline(labelOf(one))}</button>`)}</div>`}
    ${links && html`<p class="lesson-links">${links.map((one) => link(labelOf(one), labelOf(one), choose(one)))}</p>`}
  </div>`;
}
