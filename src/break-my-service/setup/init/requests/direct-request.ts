/** Rewrites a request that was sent to the project's gateway, which a test does not start. */
import { posix } from 'node:path';
import { parse } from 'jsonc-parser';
import type { AppRequest } from '../../service-file/schema.ts';
import type { Answers } from '../project/choices.ts';
import { isGateway, routeOf } from '../project/gateway.ts';
import { javaServices } from '../project/java.ts';
import { note } from '../project/notes.ts';
import { ProjectFiles } from '../project/project-files.ts';
import { type KnownRequest, serviceNamed } from '../project/survey.ts';
import type { ImportedRequest } from './request.ts';

const pathOf = ({ send }: AppRequest): string => send.replace(/^\w+ /, '');

/** Returns the fields that say which service a file tests. The rest of the file may be unfinished. */
function launchIn(serviceFile: string): string {
  const { root, start } = parse(serviceFile) ?? {};
  return JSON.stringify([root, start]);
}

/** @param file the absolute path of the service file, which may not exist yet */
export function directRequest(
  target: { readonly root: string; readonly file: string; readonly answers: Answers },
  imported: ImportedRequest,
): { imported: ImportedRequest; request: KnownRequest } {
  const { root, file, answers } = target;
  const { port } = imported;
  const workspace = new ProjectFiles(root, []);
  const services = javaServices(workspace);
  const route = routeOf(services, pathOf(imported.request), port);
  const isTested = (id: string): boolean =>
    workspace.has(file)
      ? launchIn(workspace.read(file)).includes(posix.basename(id))
      : !answers.service || serviceNamed(workspace, services, answers.service)?.id === id;
  if (!route || !isTested(route.service.id)) {
    const gateway = services.find((one) => isGateway(one) && one.port === port);
    const isChosen = workspace.has(file) || answers.service;
    const notes = [
      ...note('unrouted', gateway && !(isChosen && isTested(gateway.id)) && gateway.id),
      ...imported.notes,
    ];
    return { imported: { ...imported, notes }, request: { path: pathOf(imported.request), port } };
  }
  const rewrite = (request: AppRequest): AppRequest => {
    const own = routeOf(services, pathOf(request), port);
    return own?.service === route.service ? { ...request, send: `${request.send.split(' ')[0]} ${own.path}` } : request;
  };
  const notes = [...note('routed', route.service.id), ...imported.notes];
  return {
    imported: { ...imported, request: rewrite(imported.request), before: imported.before.map(rewrite), notes },
    request: { path: route.path, routedTo: route.service.id },
  };
}
