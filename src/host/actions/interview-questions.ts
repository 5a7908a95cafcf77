/** Commands for browsing and practicing interview questions. */
import * as vscode from 'vscode';
import type { LabInfo } from '../../protocol/catalogue.ts';
import { cardText, questionsPage, sceneOf } from '../../protocol/interview-questions.ts';
import { text } from '../../protocol/text.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import type { Host, Target } from './host.ts';
import { runScene } from './run-scene.ts';

const userAnswerHeading = text('Your answer', '你的回答');
const modelAnswerHeading = text('30-second answer', '半分钟怎么答');

export async function showQuestions({ catalogue, viewer }: Host): Promise<void> {
  await viewer.showMarkdown('Interview.md', questionsPage(await catalogue(), displayLanguage()));
}

/**
 * Asks a lab's interview question, choosing a random lab if none is specified. Shows the user's answer alongside the
 * model answer, then offers to run a related scene.
 */
export async function askQuestion(host: Host, { lab: id }: Target): Promise<void> {
  const labs = await host.catalogue();
  const all = labs.filter(({ card }) => card);
  const lab = all.find((one) => one.id === id) ?? all[Math.floor(Math.random() * all.length)];
  if (!lab?.card) return;
  const answer = await vscode.window.showInputBox({
    title: localize(lab.card.question),
    prompt: vscode.l10n.t('Answer as you would in an interview, then press Enter to compare.'),
    ignoreFocusOut: true,
  });
  if (answer === undefined) return;
  const page = [
    `# ${localize(lab.card.question)}`,
    ...userAnswerSection(answer),
    `## ${localize(modelAnswerHeading)}`,
    cardText(lab, labs, displayLanguage()),
  ];
  await host.viewer.showMarkdown('Answer.md', page.join('\n\n'));
  // Show a notification first, because a quick pick would cover the page before the user has read it.
  const see = vscode.l10n.t('Watch a Demo');
  const asked = await vscode.window.showInformationMessage(
    vscode.l10n.t('There are three follow-up questions, each demonstrated by a scene.'),
    see,
  );
  const next = asked && (await pickNext(lab.card, labs));
  if (next) await runScene(host, next);
}

/** Formats the user's answer, escaping any Markdown syntax. */
function userAnswerSection(answer: string): string[] {
  const escaped = answer.trim().replace(/[\\`*_{}[\]()#+!|<>&~-]/g, '\\$&');
  return escaped === '' ? [] : [`## ${localize(userAnswerHeading)}`, escaped];
}

async function pickNext(card: NonNullable<LabInfo['card']>, labs: readonly LabInfo[]): Promise<Target | undefined> {
  const items = card.next.map(({ question, ...one }) => ({
    label: localize(question),
    detail: sceneOf({ question, ...one }, labs, displayLanguage()),
    target: { lab: one.lab, scene: one.scene, client: one.client },
  }));
  const placeHolder = vscode.l10n.t('Choose a follow-up question to run its scene');
  return (await vscode.window.showQuickPick(items, { placeHolder, ignoreFocusOut: true }))?.target;
}
