import { text } from '../../common/text/text.ts';
import { declaredClients } from '../../course/lab.ts';
import { idOf } from '../../course/lookup.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { allLabs } from '../find-labs.ts';
import { printResult } from '../output/output.ts';

const workspaceSuffix = text(' · workspace', ' · 工作区');

/** `dlab list`: labs that cannot be loaded are listed last, with their errors. */
export async function list(): Promise<number> {
  const { catalogue, broken } = await allLabs();
  for (const lab of catalogue) {
    const title = lab.title[language];
    const services = lab.services.map(idOf);
    const scenes = lab.scenes.map((scene) => ({ id: scene.id, title: scene.title[language] }));
    printResult(
      { lab: lab.id, title, services, scenes, clients: declaredClients(lab).map(idOf), workspace: Boolean(lab.folder) },
      [
        `${lab.id}  ${title} (${services.join(', ')})${lab.folder ? workspaceSuffix[language] : ''}`,
        ...scenes.map((scene) => `  ${scene.id}  ${scene.title}`),
      ],
    );
  }
  for (const { id, error } of broken) {
    const [message, next] = [error.text[language], error.next?.[language]];
    printResult({ lab: id, workspace: true, error: { code: error.code, message, next } }, [
      `! ${id}`,
      `  ${message}`,
      ...(next ? [`  ${next}`] : []),
    ]);
  }
  return 0;
}
