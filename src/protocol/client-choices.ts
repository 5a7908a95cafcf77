/** Whose code the clients of a lab can run: ours, the learner's, a library's. */
import { type LabInfo, mine } from './catalogue.ts';
import { librariesIn, sourceOf } from './library-list.ts';
import type { Text } from './text.ts';
import { text } from './text.ts';

export interface CodeChoice {
  readonly id: string;
  readonly title: Text;
  readonly whose: 'lab' | 'learner' | 'library';
  /** The one to read, relative to the folder of labs; the learner's is not known here. */
  readonly file?: string;
}

/** In the order in which they are offered. */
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
