/** Chooses among the labs' interview cards, and renders them as Markdown. */

import type { InterviewCard, LabInfo } from './catalogue.ts';
import { byTrack, trackTitles } from './catalogue.ts';
import type { Interview } from './panel-messages.ts';
import type { Language } from './text.ts';
import { text } from './text.ts';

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
 * Returns the question of the `wanted` lab, or else of a visited lab. The first question is random. Later questions
 * follow `previous` in course order, so none repeats before all have been asked.
 */
export function nextQuestion(
  labs: readonly LabInfo[],
  visited: readonly string[],
  { wanted, previous }: { readonly wanted?: string | undefined; readonly previous?: string | undefined },
): Interview['question'] {
  const candidates = labs.filter(({ id, card }) => card && visited.includes(id));
  const last = candidates.findIndex(({ id }) => id === previous);
  const next = last < 0 ? Math.floor(Math.random() * candidates.length) : (last + 1) % candidates.length;
  const lab = labs.find(({ id, card }) => card && id === wanted) ?? candidates[next];
  if (!lab?.card) return null;
  return { lab: lab.id, title: lab.title, card: lab.card, hasNext: candidates.some((other) => other !== lab) };
}
