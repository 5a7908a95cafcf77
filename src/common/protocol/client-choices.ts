/**
 * Lists the client implementations available in a lab: built-in clients, the learner's exercise and third-party
 * libraries.
 */
import type { LabInfo } from './catalogue.ts';
import { mine } from './client-ids.ts';
import { librariesIn, sourceOf } from './library-list.ts';
import type { Text } from './text.ts';
import { text } from './text.ts';

export interface CodeChoice {
  readonly id: string;
  readonly title: Text;
  readonly whose: 'lab' | 'learner' | 'library';
  /** The source file to display, relative to the labs folder. Absent for the learner's code. */
  readonly file?: string;
}

/** Returns a lab's choices in display order. */
export function codeChoices(lab: Pick<LabInfo, 'id' | 'clients'>): readonly CodeChoice[] {
  return [
    ...lab.clients.map((client): CodeChoice => ({ ...client, whose: 'lab' })),
    { id: mine, title: text('mine', '我的'), whose: 'learner' },
    ...librariesIn(lab.id).map((library): CodeChoice => {
      const [name = ''] = library.title.split(' ');
      return { id: library.id, title: text(name, name), whose: 'library', file: sourceOf(library) };
    }),
  ];
}
