/** Writes proposals to the service file. The search can use them even if they cannot be saved. */
import { HumanError } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { AppSandbox } from '../../deploy/sandbox.ts';
import type { AppConfig } from '../../setup/service-file/config.ts';
import { editJsonFile, type JsonEdit } from '../../setup/service-file/edit.ts';
import { readApp } from '../../setup/service-file/read.ts';

/**
 * Saves the new routes of test doubles, which the edits may refer to. Returns a note if nothing was saved.
 * @param editsFor receives the file as it is now, and returns false if the edits no longer apply
 */
export async function saveProposals(
  { app, providers }: AppSandbox,
  editsFor?: (current: AppConfig) => readonly JsonEdit[] | false,
): Promise<Text[]> {
  const routes = providers.added.slice(providers.saved);
  if (routes.length === 0 && !editsFor) return [];
  try {
    const current = (await readApp(app.root, app.path)).config;
    const edits = editsFor ? editsFor(current) : [];
    const hostOf = ({ services }: AppConfig, service: string): string | undefined => services[service]?.host;
    const isTaken = routes.some(
      ({ service }) => service in current.services && hostOf(current, service) !== hostOf(app.config, service),
    );
    if (!edits || isTaken) {
      return [
        text(
          `The proposals were not saved, because ${app.file} changed during the search.`,
          `搜索期间 ${app.file} 发生了变化，因此没有保存建议。`,
        ),
      ];
    }
    const added = routes.filter(({ service, name }) => !current.services[service]?.routes?.[name]);
    const entries = Array.from(Map.groupBy(added, ({ service }) => service)).flatMap(([service, own]): JsonEdit[] => {
      const at = ['services', service];
      if (service in current.services)
        return own.map(({ name, route }) => ({ path: [...at, 'routes', name], value: route }));
      const written = Object.fromEntries(own.map(({ name, route }) => [name, route]));
      return [{ path: at, value: { host: hostOf(app.config, service), routes: written } }];
    });
    const needsList = entries.length > 0 && !current.written.has('services');
    const list = needsList ? [{ path: ['services'], value: {}, before: 'scenarios' }] : [];
    await editJsonFile(app.path, [...list, ...entries, ...edits]);
    providers.saved += routes.length;
    // Later errors must point to the new lines.
    Object.assign(app, { json: (await readApp(app.root, app.path)).json });
    return [];
  } catch (error) {
    if (!(error instanceof HumanError)) throw error;
    return [text(`The proposals were not saved. ${error.text.en}`, `未能保存建议。${error.text['zh-cn']}`)];
  }
}
