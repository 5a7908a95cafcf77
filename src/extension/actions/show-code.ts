/** Chooses the code that the editor shows beside the panel. */
import { clientFile } from '../../common/course/client-choices.ts';
import { type LessonPlace, languageAt, marksAt } from '../../common/course/lesson-code.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { codeLanguage } from '../editor/code-language.ts';
import { documentUri } from '../editor/document-viewer.ts';
import type { Host } from './host.ts';

export async function showCode(host: Host, lab: LabInfo, at: LessonPlace): Promise<void> {
  const { viewer, exercises } = host;
  if (at.client === mine) return viewer.showFile(await exercises.ensure(lab));
  const wanted = codeLanguage();
  const file = marksAt(lab, at, wanted)?.file ?? clientFile(lab, at.client, languageAt(lab, at, wanted));
  if (file) await viewer.showImplementation(documentUri(file));
}
