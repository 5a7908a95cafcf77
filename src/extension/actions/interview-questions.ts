/** Commands for browsing and practicing interview questions. */

import { nextQuestion, questionsPage } from '../../common/protocol/interview-questions.ts';
import type { FromPanel } from '../../common/protocol/panel-messages.ts';
import { findLab } from '../labs/catalogue.ts';
import { displayLanguage } from '../ui/display-language.ts';
import type { Host, Target } from './host.ts';
import { openPanel, showLab, startLab } from './lab-actions.ts';
import { runScene } from './run-scene.ts';

export async function showQuestions({ catalogue, viewer }: Host): Promise<void> {
  await viewer.showMarkdown('Interview.md', questionsPage(await catalogue(), displayLanguage()));
}

/** Shows a lab's interview question in the panel. If no lab is specified, chooses one that the user has visited. */
export async function askQuestion(host: Host, { lab: id }: Target): Promise<void> {
  const { panel, session } = host;
  const question = nextQuestion(await host.catalogue(), session.visitedLabs, {
    wanted: id,
    previous: panel.interview?.question?.lab,
  });
  const draft = question && panel.interview?.question?.lab === question.lab ? panel.interview.draft : '';
  panel.setInterview({ question, draft, revealed: false, collapsed: false });
  await openPanel(host);
  panel.scrollTo('interview');
}

export async function handleInterviewMessage(
  host: Host,
  { request }: Extract<FromPanel, { type: 'interview' }>,
): Promise<unknown> {
  const { panel } = host;
  const { interview } = panel;
  if (!interview) return;
  switch (request.action) {
    case 'draft':
      return panel.setInterview({ ...interview, draft: request.text });
    case 'reveal':
      return panel.setInterview({ ...interview, revealed: !interview.revealed });
    case 'toggle':
      return panel.setInterview({ ...interview, collapsed: !interview.collapsed });
    case 'next':
      return askQuestion(host, {});
    case 'close':
      return panel.setInterview(null);
    case 'start':
      panel.setInterview(null);
      return startLab(host);
    case 'demonstrate': {
      const followUp = interview.question?.card.next[request.followUp];
      if (!followUp) return;
      // Collapse the card so that the run is visible.
      panel.setInterview({ ...interview, collapsed: true });
      panel.scrollTo('interview');
      await showLab(host, findLab(await host.catalogue(), followUp.lab), followUp.client);
      return runScene(host, followUp);
    }
  }
}
