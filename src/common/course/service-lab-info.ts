/** Describes a run of the user's service in the form that the panel and shared pages expect. */

import { appLabId } from '../protocol/app/evidence.ts';
import type { LabInfo } from '../protocol/catalogue.ts';
import type { RunHeader } from '../protocol/history.ts';
import { type Text, text } from '../text/text.ts';

export const appTitle: Text = text('Break My Service', '攻破我的服务');

/** Returns whether Break My Service recorded a run. */
export const isAppRun = (run: { readonly header: RunHeader } | undefined): boolean => run?.header.lab === appLabId;

export function appLabInfo({ scene, processes, services }: RunHeader): LabInfo {
  const empty = text('', '');
  return {
    id: appLabId,
    track: 'services',
    title: appTitle,
    summary: text('A run of your service on sandbox servers.', '你的服务在沙箱服务器上的一次运行。'),
    services: services.map(({ id, kind }) => ({ id, kind })),
    scenes: [{ id: scene, title: text(scene, scene), text: empty, processes }],
    clients: [],
    exercise: { file: '', solution: '', text: empty, hints: [] },
  };
}
