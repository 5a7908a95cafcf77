/** The interview questions: all on one page, or one that is asked, answered and then shown by a scene. */
import * as vscode from 'vscode';
import type { LabInfo } from '../../protocol/catalogue.ts';
import { cardText, questionsPage, sceneOf } from '../../protocol/interview-questions.ts';
import { text } from '../../protocol/text.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import type { Host, Target } from './host.ts';
import { runScene } from './run-scene.ts';

const yours = text('Your answer', '你的回答');
const ours = text('Half a minute', '半分钟怎么答');

export async function showQuestions({ catalogue, viewer }: Host): Promise<void> {
  await viewer.showMarkdown('Interview.md', questionsPage(await catalogue(), displayLanguage()));
}

/** Asks the question of a lab, or of any; shows the person's answer beside ours, and plays the scene that they pick. */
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
    ...own(answer),
    `## ${localize(ours)}`,
    cardText(lab, labs, displayLanguage()),
  ];
  await host.viewer.showMarkdown('Answer.md', page.join('\n\n'));
  // A message waits until the page is read; a list would stand before it.
  const see = vscode.l10n.t('See It Happen');
  const asked = await vscode.window.showInformationMessage(
    vscode.l10n.t('Three questions follow, each with a scene.'),
    see,
  );
  const next = asked && (await pickNext(lab.card, labs));
  if (next) await runScene(host, next);
}

/** What the person has typed is text, not Markdown. */
function own(answer: string): string[] {
  const words = answer.trim().replace(/[\\`*_{}[\]()#+!|<>&~-]/g, '\\$&');
  return words === '' ? [] : [`## ${localize(yours)}`, words];
}

async function pickNext(card: NonNullable<LabInfo['card']>, labs: readonly LabInfo[]): Promise<Target | undefined> {
  const items = card.next.map(({ question, ...one }) => ({
    label: localize(question),
    detail: sceneOf({ question, ...one }, labs, displayLanguage()),
    target: { lab: one.lab, scene: one.scene, client: one.client },
  }));
  const placeHolder = vscode.l10n.t('Choose a question to see its answer happen');
  return (await vscode.window.showQuickPick(items, { placeHolder, ignoreFocusOut: true }))?.target;
}
