/** The options that `dlab up` and `dlab inspect` share. */
import { access, constants, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { registerProjectSecrets } from '../../break-my-service/setup/init/project/project-secrets.ts';
import { pageFolder } from '../../common/platform/package-paths.ts';
import type { Settings } from '../../common/protocol/settings.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { inspectionPage } from '../../course/sharing/inspection-page.ts';
import { writePage } from '../../course/sharing/offline-page.ts';
import type { Inspector } from '../../inspector/inspector.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { formatMessage } from '../output/output.ts';
import { readSettings } from '../settings-file.ts';
import { type Display, jsonDisplay, logDisplay, terminalDisplay } from './displays.ts';
import type { TextOutput } from './output-stream.ts';

export type SharedValues = Arguments<'up'>['values'];

/**
 * Validates the options and merges their key patterns with those in the settings file.
 * @throws HumanError if the settings are invalid or the `--html` path is not writable.
 */
export async function settingsFor(values: SharedValues): Promise<Settings> {
  if (values.html !== undefined) await checkWritable(values.html);
  registerProjectSecrets(process.cwd());
  const settings = await readSettings(values.settings, values.runtime);
  const lockKeys = [...settings.inspector.lockKeys, ...(values['lock-key'] ?? [])];
  const ignoreKeys = [...settings.inspector.ignoreKeys, ...(values['ignore-key'] ?? [])];
  return { ...settings, inspector: { lockKeys, ignoreKeys } };
}

/**
 * Checks at startup that the HTML page can be written. The page is not written until exit, and a failure at that point
 * would lose the whole recording.
 */
async function checkWritable(file: string): Promise<void> {
  const path = resolve(file);
  const [existing, folder] = await Promise.all([path, dirname(path)].map((each) => stat(each).catch(() => undefined)));
  const allowed = await access(existing ? path : dirname(path), constants.W_OK).then(
    () => true,
    () => false,
  );
  if (allowed && folder?.isDirectory() && !existing?.isDirectory()) return;
  throw new HumanError(
    'no-file',
    text(`Cannot write the page to '${file}'.`, `无法将网页写入 '${file}'。`),
    text('Set --html to a file in an existing, writable folder.', '请为 --html 指定文件名，所在文件夹必须存在且可写。'),
  );
}

/** Selects the display for standard output. */
export function displayFor({ json }: SharedValues): Display {
  if (json) return jsonDisplay(language);
  const canRedraw = process.stdout.isTTY && process.env['TERM'] !== 'dumb';
  return canRedraw ? terminalDisplay(language, process.stdout) : logDisplay(language);
}

/** Writes the HTML page if `--html` was specified. */
export async function savePage(inspector: Inspector, values: SharedValues, messages: TextOutput): Promise<void> {
  if (values.html === undefined) return;
  const page = await inspectionPage({
    inspection: inspector.history(),
    includeValues: values['include-values'] ?? false,
    dist: dirname(pageFolder),
    language,
    folders: [process.cwd()],
  });
  await writePage(values.html, page);
  const path = resolve(values.html);
  messages.write(formatMessage('notice', text(`Saved the timeline to ${path}`, `时间线已保存到 ${path}`)));
}
