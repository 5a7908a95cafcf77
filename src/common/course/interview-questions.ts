/** Chooses among the labs' interview cards, and renders them as Markdown. */

import type { InterviewCard, LabInfo } from '../protocol/catalogue.ts';
import type { Learning } from '../protocol/lesson-progress.ts';
import type { Interview } from '../protocol/panel-messages.ts';
import { type Language, text } from '../text/text.ts';
import { cardKey, cardsOf } from './lab-cards.ts';
import { type PracticeItem, reviewList } from './review-list.ts';
import { byTrack, trackTitles } from './tracks.ts';

const title = text('Interview questions', '面试题');
const intro = text(
  'Each question has a 30-second answer and likely follow-up questions. The text in italics names the lab, scene and client that demonstrate the answer or a related problem.',
  '每题先给出半分钟的回答，再列出接下来的追问。斜体是能演示该回答或相关问题的场景，以及用哪份代码来跑。',
);

type Next = InterviewCard['next'][number];

/** Renders all cards, grouped by track. Omits labs without a card. */
export function questionsPage(labs: readonly LabInfo[], language: Language): string {
  const tracks = byTrack(labs.filter((lab) => cardsOf(lab).length > 0)).flatMap((group) => [
    `## ${trackTitles[group.track][language]}`,
    ...group.labs.flatMap(cardsOf).map((card) => `### ${cardText(card, labs, language)}`),
  ]);
  return `${[`# ${title[language]}`, intro[language], ...tracks].join('\n\n')}\n`;
}

/** Renders a card, starting with its question. The caller adds the heading marker. */
export function cardText(card: InterviewCard, labs: readonly LabInfo[], language: Language): string {
  const next = card.next.map(
    (one) => `- **${one.question[language]}** ${one.answer[language]} *${sceneOf(one, labs, language)}*`,
  );
  const note = card.sceneNote ? [`> ${card.sceneNote[language]}`] : [];
  return [card.question[language], card.answer[language], ...note, next.join('\n')].join('\n\n');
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

interface QuestionRequest {
  /** A lab's ID. */
  readonly wanted?: string | undefined;
  /** The ID of one of that lab's cards. Defaults to the main card. */
  readonly cardId?: string | undefined;
  readonly asked?: readonly string[] | undefined;
}

/**
 * Returns a card of the `wanted` lab, or else the next question of a round. A round asks the review list, then the
 * unmarked cards of visited labs, and then the known cards.
 */
export function nextQuestion(
  labs: readonly LabInfo[],
  visited: readonly string[],
  learning: Learning,
  { wanted, cardId, asked = [] }: QuestionRequest,
): Interview {
  const cards = labs.flatMap((lab) => cardsOf(lab).map((card) => ({ lab, card })));
  const marked = (mark: 'known' | undefined): PracticeItem[] =>
    cards.filter(({ lab: { id }, card }) => {
      const progress = learning.labs[cardKey(id, card)];
      return (progress || learning.labs[id] || visited.includes(id)) && progress?.card === mark;
    });
  const round = [
    ...reviewList(labs, learning),
    ...fromRandomStart(marked(undefined)),
    ...fromRandomStart(marked('known')),
  ];
  const unasked = round.find((one) => !asked.includes(keyOf(one)));
  const item: PracticeItem | undefined =
    cards.find(({ lab, card }) => lab.id === wanted && card.id === cardId) ??
    unasked ??
    round.find((one) => keyOf(one) !== asked.at(-1)) ??
    round[0];
  const empty: Interview = { question: null, draft: '', revealed: false, collapsed: false };
  if (!item) return empty;
  const { lab, card, scene, review } = item;
  const common = { lab: lab.id, title: lab.title, hasNext: round.some((one) => keyOf(one) !== keyOf(item)) };
  const state = { ...empty, asked: [...(unasked ? asked : []), keyOf(item)] };
  if (scene?.lesson) {
    const { setup, question: prediction } = scene.lesson;
    return { ...state, question: { ...common, scene: scene.id, setup, prediction } };
  }
  if (review) return { ...state, question: { ...common, review: review.id, setup: review.requirement } };
  if (!card) return state;
  const { card: mark, cardAnswer: draft = '' } = learning.labs[cardKey(lab.id, card)] ?? {};
  return { ...state, question: { ...common, card }, mark, draft };
}

function keyOf({ lab, card, scene, review }: PracticeItem): string {
  return `${card ? cardKey(lab.id, card) : lab.id}/${(scene ?? review)?.id ?? ''}`;
}

function fromRandomStart<T>(items: readonly T[]): T[] {
  const start = Math.floor(Math.random() * items.length);
  return [...items.slice(start), ...items.slice(0, start)];
}
