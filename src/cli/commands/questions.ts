import { cardText, questionsPage } from '../../common/course/interview-questions.ts';
import { cardsOf } from '../../common/course/lab-cards.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { allLabs, knownLab } from '../find-labs.ts';
import { printJson, printLines } from '../output/output.ts';

/** `dlab questions [<lab>]` */
export async function questions({ values, positionals: [wanted] }: Arguments<'questions'>): Promise<number> {
  const all = await allLabs();
  const { catalogue } = all;
  const lab = wanted === undefined ? undefined : knownLab(all, wanted).info;
  if (values.json) {
    for (const { id, card, moreCards } of lab ? [lab] : catalogue) {
      if (card) printJson({ lab: id, ...card, ...(moreCards && { moreCards }) });
    }
    return 0;
  }
  const markdown = lab
    ? cardsOf(lab)
        .map((card) => `# ${cardText(card, catalogue, language)}`)
        .join('\n\n') || `# ${lab.title[language]}`
    : questionsPage(catalogue, language);
  printLines(markdown.trimEnd().split(/\r?\n/));
  return 0;
}
