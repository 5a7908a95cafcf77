/**
 * Lists the client implementations available in a lab: built-in clients, the learner's exercise and third-party
 * libraries.
 */
import type { LabInfo } from '../protocol/catalogue.ts';
import { fixClient, mine, solutionClient } from '../protocol/client-ids.ts';
import { type ExerciseLanguage, projectLanguages } from '../protocol/exercise-languages.ts';
import type { History } from '../protocol/history.ts';
import { type Text, text } from '../text/text.ts';
import { reviewIn } from './code-reviews.ts';
import { librariesIn, sourceOf } from './library-list.ts';

export interface CodeChoice {
  readonly id: string;
  readonly title: Text;
  readonly whose: 'lab' | 'learner' | 'library' | 'review' | 'fix';
  /** The source file to display, relative to the labs folder. Absent for the learner's code. */
  readonly file?: string;
}

type Offering = Pick<LabInfo, 'id' | 'clients' | 'reviews' | 'scenes'>;

const reviewTitle = text('code review', '代码评审');

/** Returns the results of the lesson's patches. */
function fixClients({ scenes }: Offering): LabInfo['clients'] {
  return scenes.flatMap(({ id, lesson }, i) => {
    const title = text(`fix for scene ${i + 1}`, `场景 ${i + 1} 的修复`);
    return lesson?.fix ? { id: fixClient(id), title, file: lesson.fix.file, ports: lesson.fix.ports } : [];
  });
}

/** Finds one of the lab's own clients, or the result of one of its lesson's patches. */
export function builtInClient(lab: Offering, client: string | undefined): LabInfo['clients'][number] | undefined {
  return [...lab.clients, ...fixClients(lab)].find(({ id }) => id === client);
}

/** Returns a lab's choices in display order. */
export function codeChoices(lab: Offering): readonly CodeChoice[] {
  return [
    ...lab.clients.map((client): CodeChoice => ({ ...client, whose: 'lab' })),
    ...fixClients(lab).map((client): CodeChoice => ({ ...client, whose: 'fix' })),
    { id: mine, title: text('mine', '我的'), whose: 'learner' },
    ...librariesIn(lab.id).map((library): CodeChoice => {
      const [name = ''] = library.title.split(' ');
      return { id: library.id, title: text(name, name), whose: 'library', file: sourceOf(library) };
    }),
    ...(lab.reviews ?? []).map(
      ({ id }): CodeChoice => ({ id, title: reviewTitle, whose: 'review', file: `${lab.id}/${id}.ts` }),
    ),
  ];
}

/** Returns the choices for a picker. A review, a fix or another name for the solution is listed only while it is selected. */
export function offeredChoices(lab: Offering, selected?: string): readonly CodeChoice[] {
  const solution = lab.clients.find(({ id }) => id === solutionClient);
  return codeChoices(lab).filter(
    ({ id, file, whose }) =>
      id === selected ||
      (whose !== 'review' && whose !== 'fix' && (!solution || file !== solution.file || id === solution.id)),
  );
}

/** Returns a client's file in a language other than TypeScript, if it has one. */
export function portOf(lab: LabInfo, client: string, target: ExerciseLanguage): string | undefined {
  if (target === 'typescript') return undefined;
  const reviewed = reviewIn(lab, client)?.marks.find(({ language }) => language === target);
  return reviewed?.file ?? builtInClient(lab, client)?.ports?.[target];
}

/** Returns the file to display for a client. */
export function clientFile(lab: LabInfo, client: string, language: ExerciseLanguage): string | undefined {
  return portOf(lab, client, language) ?? codeChoices(lab).find(({ id }) => id === client)?.file;
}

/** Returns the language of the port that a run cites. */
export function languageOfRun(lab: LabInfo, { header, events }: History): ExerciseLanguage {
  const cited = new Set(events.flatMap((event) => ('line' in event && event.line ? event.line.file : [])));
  return projectLanguages.find((language) => cited.has(portOf(lab, header.client, language) ?? '')) ?? 'typescript';
}
