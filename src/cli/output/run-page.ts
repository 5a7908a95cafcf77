/** Writes the page that `--html` requests. */
import { mkdir } from 'node:fs/promises';
import { dirname, resolve, sep } from 'node:path';
import { readHistory } from '../../common/history/read.ts';
import { labsFolder, pageFolder } from '../../common/platform/package-paths.ts';
import type { History } from '../../common/protocol/history.ts';
import { type ShareOptions, sharePage } from '../../course/sharing/run-page.ts';
import { language } from '../arguments/language-and-usage-error.ts';

/** The page includes source files only from the current folder and the folder of the learner's file. */
export async function writeRunPage(
  historyOrFile: History | string,
  page: string,
  optionsFor: (history: History) => Pick<ShareOptions, 'lab' | 'mine' | 'maskable' | 'step' | 'report'>,
): Promise<void> {
  const history = typeof historyOrFile === 'string' ? (await readHistory(historyOrFile)).history : historyOrFile;
  const options = optionsFor(history);
  // If the folder cannot be created, writing the page reports the error.
  await mkdir(dirname(page), { recursive: true }).catch(() => {});
  const folders = [process.cwd(), ...(options.mine === undefined ? [] : [dirname(options.mine)])];
  await sharePage(history, page, {
    ...options,
    isOwn: (file) => folders.some((folder) => resolve(file).startsWith(folder + sep)),
    package: dirname(labsFolder),
    assets: pageFolder,
    language,
  });
}
