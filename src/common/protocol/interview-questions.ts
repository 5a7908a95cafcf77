/** Chooses among the labs' interview cards, and renders them as Markdown. */

import type { InterviewCard, LabInfo } from './catalogue.ts';
import type { Learning } from './lesson-progress.ts';
import type { Interview } from './panel-messages.ts';
import { type PracticeItem, reviewList } from './review-list.ts';
import type { Language } from './text.ts';
import { text } from './text.ts';
import { byTrack, trackTitles } from './tracks.ts';

const title = text('Interview questions', '面试题');
const intro = text(
  'Each question has a 30-second answer and likely follow-up questions. The text in italics names the lab, scene and client that demonstrate the answer.',
  '每题先给出半分钟的回答，再列出接下来的追问。斜体是能演示它的场景，以及用哪份代码来跑。',
);

type Next = InterviewCard['next'][number];

/** Renders all cards, grouped by track. Omits labs without a card. */
export function questionsPage(labs: readonly LabInfo[], language: Language): string {
  const tracks = byTrack(labs.filter(({ card }) => card)).flatMap((group) => [
    `## ${trackTitles[group.track][language]}`,
    ...group.labs.flatMap((lab) =>
      lab.card ? [`### ${lab.card.question[language]}`, cardText(lab, labs, language)] : [],
    ),
  ]);
  return `${[`# ${title[language]}`, intro[language], ...tracks].join('\n\n')}\n`;
}

/** Renders a card's answer and follow-up questions. */
export function cardText({ card }: LabInfo, labs: readonly LabInfo[], language: Language): string {
  if (!card) return '';
  const next = card.next.map(
    (one) => `- **${one.question[language]}** ${one.answer[language]} *${sceneOf(one, labs, language)}*`,
  );
  return `${card.answer[language]}\n\n${next.join('\n')}`;
}

/** Returns the titles of the lab, scene and client that demonstrate an answer. */
function sceneOf({ lab: id, scene, client }: Next, labs: readonly LabInfo[], language: Language): string {
  const lab = labs.find((one) => one.id === id);
  const titles = [
    lab?.title,
    lab?.scenes.find((one) => one.id === scene)?.title,
    lab?.clients.find((one) => one.id === client)?.title,
  ];
  return titles.map((one) => one?.[language] ?? '').join(' · ');
}

/**
 * Returns the card of the `wanted` lab, or else the next question of a round. A round asks the review list, then the
 * unmarked cards of visited labs, and then the known cards.
 */
export function nextQuestion(
  labs: readonly LabInfo[],
  visited: readonly string[],
  learning: Learning,
  { wanted, asked = [] }: { readonly wanted?: string | undefined; readonly asked?: readonly string[] | undefined },
): Interview {
  const cards = labs.filter(({ card }) => card).map((lab): PracticeItem => ({ lab }));
  const marked = (mark: 'known' | undefined): PracticeItem[] =>
    cards.filter(({ lab: { id } }) => (learning.labs[id] || visited.includes(id)) && learning.labs[id]?.card === mark);
  const round = [
    ...reviewList(labs, learning),
    ...fromRandomStart(marked(undefined)),
    ...fromRandomStart(marked('known')),
  ];
  const unasked = round.find((one) => !asked.includes(keyOf(one)));
  const item =
    cards.find(({ lab }) => lab.id === wanted) ??
    unasked ??
    round.find((one) => keyOf(one) !== asked.at(-1)) ??
    round[0];
  const empty: Interview = { question: null, draft: '', revealed: false, collapsed: false };
  if (!item) return empty;
  const { lab, scene } = item;
  const common = { lab: lab.id, title: lab.title, hasNext: round.some((one) => keyOf(one) !== keyOf(item)) };
  const state = { ...empty, asked: [...(unasked ? asked : []), keyOf(item)] };
  if (scene?.lesson) {
    const { setup, question: prediction } = scene.lesson;
    return { ...state, question: { ...common, scene: scene.id, setup, prediction } };
  }
  const { card: mark, cardAnswer: draft = '' } = learning.labs[lab.id] ?? {};
  return { ...state, question: lab.card ? { ...common, card: lab.card } : null, mark, draft };
}

function keyOf({ lab, scene }: PracticeItem): string {
  return `${lab.id}/${scene?.id ?? ''}`;
}

function fromRandomStart<T>(items: readonly T[]): T[] {
  const start = Math.floor(Math.random() * items.length);
  return [...items.slice(start), ...items.slice(0, start)];
}
