/** The interview card: a question, the user's answer, the model answer and follow-up questions. */
import { html, nothing, type TemplateResult } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import { cardKey } from '../../src/common/course/lab-cards.ts';
import type { InterviewCard } from '../../src/common/protocol/catalogue.ts';
import { type Interview, type InterviewRequest, maxDraftLength } from '../../src/common/protocol/panel-messages.ts';
import { text } from '../../src/common/text/text.ts';
import { type Frame, localize } from '../state/frame.ts';
import { interviewStrings as strings } from '../strings/exercise.ts';
import { icons } from './icons.ts';
import { link } from './links.ts';
import { inline, richText } from './markdown.ts';

const relatedScene = text('Run a Related Scene', '运行关联场景');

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
      ${collapsed && question?.hasNext ? html`<button class="quiet" @click=${() => post(frame, { action: 'next' })}>${localize(frame, strings.next)}</button>` : nothing}
      <vscode-button appearance="icon" title=${close} aria-label=${close} @click=${() => post(frame, { action: 'close' })}>${icons.cross}</vscode-button>
    </div>
    <div ?hidden=${collapsed}>${body(frame, interview)}</div>
    ${collapsed && interview.revealed && question && 'card' in question ? sceneNote(frame, question.card) : nothing}
  </section>`;
}

/** The note also appears on a collapsed card, which is what the user sees while a linked scene runs. */
function sceneNote(frame: Frame, card: InterviewCard): TemplateResult | typeof nothing {
  return card.sceneNote ? html`<p class="dim">${inline(localize(frame, card.sceneNote))}</p>` : nothing;
}

function body(frame: Frame, { question, draft, revealed, mark }: Interview): TemplateResult {
  if (!question) {
    return html`<p>${localize(frame, strings.noLabs)}</p>
      <div class="actions"><vscode-button @click=${() => post(frame, { action: 'start' })}>${localize(frame, strings.start)}</vscode-button></div>`;
  }
  const next = question.hasNext
    ? html`<vscode-button appearance=${revealed && mark ? 'primary' : 'secondary'} @click=${() => post(frame, { action: 'next' })}>${localize(frame, strings.next)}</vscode-button>`
    : html`<span class="dim">${localize(frame, strings.noMore)}</span>`;
  if (!('card' in question)) {
    const [missed, retry] =
      'scene' in question ? [strings.missed, strings.retry] : [strings.missedReview, strings.retryReview];
    return html`<p class="dim">${localize(frame, missed)}</p>${richText(localize(frame, question.setup))}
      ${'scene' in question ? html`<h2 aria-live="polite">${inline(localize(frame, question.prediction))}</h2>` : nothing}
      <div class="actions"><vscode-button @click=${() => post(frame, { action: 'retry' })}>${localize(frame, retry)}</vscode-button>${next}</div>`;
  }
  const { lab, card } = question;
  // `defaultValue` restores the draft in a new page, but never overwrites what the user has typed since.
  const input = html`<textarea rows="5" maxlength=${maxDraftLength} .defaultValue=${draft}
    aria-label=${localize(frame, strings.yourAnswer)} placeholder=${localize(frame, strings.placeholder)}
    @input=${(e: Event) => post(frame, { action: 'draft', text: (e.target as HTMLTextAreaElement).value.slice(0, maxDraftLength) })}></textarea>`;
  return html`<h2 aria-live="polite">${inline(localize(frame, card.question))}</h2>
    ${mark === 'review' && !revealed ? html`<p class="dim">${localize(frame, strings.markedForReview)}</p>` : nothing}
    ${keyed(cardKey(lab, card), input)}
    <div class="actions">
      <vscode-button appearance=${revealed ? 'secondary' : 'primary'} @click=${() => post(frame, { action: 'reveal' })}>${localize(frame, revealed ? strings.hide : strings.reveal)}</vscode-button>
      ${next}
    </div>
    <div aria-live="polite">${revealed ? modelAnswer(frame, card, mark) : nothing}</div>`;
}

function modelAnswer(frame: Frame, card: InterviewCard, mark: Interview['mark']): TemplateResult {
  const { answer, next } = card;
  const marks = (['known', 'review'] as const).map(
    (action) => html`<button aria-pressed=${mark === action}
    @click=${() => post(frame, { action })}>${mark === action ? icons.check : nothing}${localize(frame, strings[action])}</button>`,
  );
  const label = localize(frame, card.sceneNote ? relatedScene : strings.demonstrate);
  const followUps = next.map((one, followUp) => {
    const question = localize(frame, one.question);
    return html`<li><details><summary>${inline(question)}</summary>${richText(localize(frame, one.answer))}</details>
      ${link(label, `${label}: ${question}`, () => post(frame, { action: 'demonstrate', followUp }))}</li>`;
  });
  return html`<h3>${localize(frame, strings.modelAnswer)}</h3>${richText(localize(frame, answer))}
    <div class="actions card-marks" role="group" aria-label=${localize(frame, strings.marks)}>${marks}</div>
    ${next.length > 0 ? html`<h3>${localize(frame, strings.followUps)}</h3>${sceneNote(frame, card)}<ul>${followUps}</ul>` : nothing}`;
}
