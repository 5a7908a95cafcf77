/** The labs' interview cards as a page to read: what is asked, what one answers, and the scenes that show it. */
import type { InterviewCard, LabInfo } from './catalogue.ts';
import { byTrack, trackTitles } from './catalogue.ts';
import type { Language } from './text.ts';
import { text } from './text.ts';

const title = text('Interview questions', '面试题');
const intro = text(
  'An answer of half a minute each, and what is asked then. In italics: the scene that shows it, and on which client.',
  '每题先给出半分钟的回答，再列出接下来的追问。斜体是能演示它的场景，以及用哪份代码来跑。',
);

type Next = InterviewCard['next'][number];

/** All cards, by track; labs without one are left out. */
export function questionsPage(labs: readonly LabInfo[], language: Language): string {
  const tracks = byTrack(labs.filter(({ card }) => card)).flatMap((group) => [
    `## ${trackTitles[group.track][language]}`,
    ...group.labs.flatMap((lab) =>
      lab.card ? [`### ${lab.card.question[language]}`, cardText(lab, labs, language)] : [],
    ),
  ]);
  return `${[`# ${title[language]}`, intro[language], ...tracks].join('\n\n')}\n`;
}

/** A card without its question. */
export function cardText({ card }: LabInfo, labs: readonly LabInfo[], language: Language): string {
  if (!card) return '';
  const next = card.next.map(
    (one) => `- **${one.question[language]}** ${one.answer[language]} *${sceneOf(one, labs, language)}*`,
  );
  return `${card.answer[language]}\n\n${next.join('\n')}`;
}

/** The scene that answers a question, in words: lab, scene and client. */
export function sceneOf({ lab: id, scene, client }: Next, labs: readonly LabInfo[], language: Language): string {
  const lab = labs.find((one) => one.id === id);
  const words = [
    lab?.title,
    lab?.scenes.find((one) => one.id === scene)?.title,
    lab?.clients.find((one) => one.id === client)?.title,
  ];
  return words.map((one) => one?.[language] ?? '').join(' · ');
}
