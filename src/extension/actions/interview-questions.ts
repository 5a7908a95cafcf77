/** Commands for browsing and practicing interview questions. */

import { nextQuestion, questionsPage } from '../../common/course/interview-questions.ts';
import { cardKey } from '../../common/course/lab-cards.ts';
import type { FromPanel } from '../../common/protocol/panel-messages.ts';
import { findLab } from '../labs/catalogue.ts';
import { reviewCode } from '../practice/code-review.ts';
import { displayLanguage } from '../ui/display-language.ts';
import type { Host, Target } from './host.ts';
import { openPanel, showLab, startLab } from './lab-actions.ts';
import { retryPrediction } from './lesson-actions.ts';
import { runScene } from './run-scene.ts';

export async function showQuestions({ catalogue, viewer }: Host): Promise<void> {
  await viewer.showMarkdown('Interview.md', questionsPage(await catalogue(), displayLanguage()));
}

/** How long typing is collected before the answer is saved. */
const saveDelayMs = 500;
let unsaved: { readonly key: string; readonly cardAnswer: string } | undefined;

async function saveAnswer({ learning }: Host): Promise<void> {
  if (!unsaved) return;
  const { key, cardAnswer } = unsaved;
  unsaved = undefined;
  await learning.changeLab(key, () => ({ cardAnswer }));
}

/**
 * Shows a lab's interview question in the panel. If no lab is specified, the review list comes first.
 * @param asked the questions to skip, because this round has asked them
 */
export async function askQuestion(
  host: Host,
  { lab: wanted, card: cardId }: Target & { readonly card?: string },
  asked?: readonly string[],
): Promise<void> {
  const { panel, session, learning } = host;
  await saveAnswer(host);
  panel.setInterview(
    nextQuestion(await host.catalogue(), session.visitedLabs, await learning.read(), { wanted, cardId, asked }),
  );
  await openPanel(host);
  panel.page.focus();
  panel.scrollTo('interview');
}

export async function handleInterviewMessage(
  host: Host,
  { request }: Extract<FromPanel, { type: 'interview' }>,
): Promise<unknown> {
  const { panel } = host;
  const { interview } = panel;
  if (!interview) return;
  const { question } = interview;
  const card = question && 'card' in question ? question : undefined;
  switch (request.action) {
    case 'known':
    case 'review': {
      if (!card) return;
      const mark = request.action;
      await host.learning.changeLab(cardKey(card.lab, card.card), () => ({ card: mark, cardAnswer: interview.draft }));
      return panel.interview?.question === card && panel.setInterview({ ...panel.interview, mark });
    }
    case 'retry':
      if (!question || 'card' in question) return;
      panel.setInterview({ ...interview, collapsed: true });
      if ('scene' in question) return retryPrediction(host, question.lab, question.scene);
      return reviewCode(host, { lab: question.lab, client: question.review });
    case 'draft':
      if (!card) return;
      if (!unsaved) setTimeout(() => void saveAnswer(host), saveDelayMs);
      unsaved = { key: cardKey(card.lab, card.card), cardAnswer: request.text };
      return panel.setInterview({ ...interview, draft: request.text });
    case 'reveal':
      return panel.setInterview({ ...interview, revealed: !interview.revealed });
    case 'toggle':
      return panel.setInterview({ ...interview, collapsed: !interview.collapsed });
    case 'next':
      return askQuestion(host, {}, interview.asked);
    case 'close':
      return panel.setInterview(null);
    case 'start':
      panel.setInterview(null);
      return startLab(host);
    case 'demonstrate': {
      const followUp = card?.card.next[request.followUp];
      if (!followUp) return;
      // Collapse the card so that the run is visible.
      panel.setInterview({ ...interview, collapsed: true });
      panel.scrollTo('interview');
      await showLab(host, findLab(await host.catalogue(), followUp.lab), followUp.client);
      return runScene(host, followUp);
    }
  }
}
