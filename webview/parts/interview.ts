/** The interview card: a question, the user's answer, the model answer and follow-up questions. */
import { html, nothing, type TemplateResult } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import type { InterviewCard } from '../../src/common/protocol/catalogue.ts';
import { type Interview, type InterviewRequest, maxDraftLength } from '../../src/common/protocol/panel-messages.ts';
import { type Frame, localize } from '../state/frame.ts';
import { interviewStrings as strings } from '../strings/exercise.ts';
import { icons } from './icons.ts';
import { link } from './links.ts';
import { inline, richText } from './markdown.ts';

function post({ act }: Frame, request: InterviewRequest): void {
  act.post({ type: 'interview', request });
}

export function interviewCard(frame: Frame): TemplateResult | typeof nothing {
  const { interview } = frame;
  if (!interview) return nothing;
  const { question, collapsed } = interview;
  const [title, close] = [localize(frame, strings.title), localize(frame, strings.close)];
  return html`<section class="card interview ${collapsed ? 'is-folded' : ''}" aria-label=${title}>
    <div class="interview-head">
      <button class="fold" aria-expanded=${!collapsed} @click=${() => post(frame, { action: 'toggle' })}>${icons.fold}<span
        class="card-title">${title}</span><span class="card-now">${question ? localize(frame, question.title) : nothing}</span></button>
      <vscode-button appearance="icon" title=${close} aria-label=${close} @click=${() => post(frame, { action: 'close' })}>${icons.cross}</vscode-button>
    </div>
    <div ?hidden=${collapsed}>${body(frame, interview)}</div>
  </section>`;
}

function body(frame: Frame, { question, draft, revealed }: Interview): TemplateResult {
  if (!question) {
    return html`<p>${localize(frame, strings.noLabs)}</p>
      <div class="actions"><vscode-button @click=${() => post(frame, { action: 'start' })}>${localize(frame, strings.start)}</vscode-button></div>`;
  }
  const { lab, card, hasNext } = question;
  // `defaultValue` restores the draft in a new page, but never overwrites what the user has typed since.
  const input = html`<textarea rows="5" maxlength=${maxDraftLength} .defaultValue=${draft}
    aria-label=${localize(frame, strings.yourAnswer)} placeholder=${localize(frame, strings.placeholder)}
    @input=${(e: Event) => post(frame, { action: 'draft', text: (e.target as HTMLTextAreaElement).value.slice(0, maxDraftLength) })}></textarea>`;
  const next = hasNext
    ? html`<vscode-button appearance="secondary" @click=${() => post(frame, { action: 'next' })}>${localize(frame, strings.next)}</vscode-button>`
    : html`<span class="dim">${localize(frame, strings.noMore)}</span>`;
  return html`<h2 aria-live="polite">${inline(localize(frame, card.question))}</h2>
    ${keyed(lab, input)}
    <div class="actions">
      <vscode-button appearance=${revealed ? 'secondary' : 'primary'} @click=${() => post(frame, { action: 'reveal' })}>${localize(frame, revealed ? strings.hide : strings.reveal)}</vscode-button>
      ${next}
    </div>
    <div aria-live="polite">${revealed ? modelAnswer(frame, card) : nothing}</div>`;
}

function modelAnswer(frame: Frame, { answer, next }: InterviewCard): TemplateResult {
  const label = localize(frame, strings.demonstrate);
  const followUps = next.map((one, followUp) => {
    const question = localize(frame, one.question);
    return html`<li><details><summary>${inline(question)}</summary>${richText(localize(frame, one.answer))}</details>
      ${link(label, `${label}: ${question}`, () => post(frame, { action: 'demonstrate', followUp }))}</li>`;
  });
  return html`<h3>${localize(frame, strings.modelAnswer)}</h3>${richText(localize(frame, answer))}
    ${next.length > 0 ? html`<h3>${localize(frame, strings.followUps)}</h3><ul>${followUps}</ul>` : nothing}`;
}
