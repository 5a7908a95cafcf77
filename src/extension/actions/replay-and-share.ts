/** Opens, replays and shares history files. Loaded on demand, because it imports the history schemas. */
import { join } from 'node:path';
import * as v from 'valibot';
import * as vscode from 'vscode';
import { languageOfRun } from '../../common/course/client-choices.ts';
import { withSceneOf } from '../../common/course/generated-scenes.ts';
import { appLabInfo, isAppRun } from '../../common/course/service-lab-info.ts';
import { containsHistory } from '../../common/history/html-embedding.ts';
import { readHistory } from '../../common/history/read.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { RunHeader } from '../../common/protocol/history.ts';
import { emptyView } from '../../common/protocol/panel-state.ts';
import { registerPasswordsIn } from '../../common/redaction/process-secrets.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { readShared } from '../../course/sharing/read-run-page.ts';
import { sharePage } from '../../course/sharing/run-page.ts';
import { inEditorPaths } from '../editor/editor-paths.ts';
import { findLab } from '../labs/catalogue.ts';
import { currentSettings, localFolders } from '../settings/current-settings.ts';
import { noPosition } from '../step/step-errors.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { announcePage, askWhereToSave } from '../ui/save-page-dialogs.ts';
import type { Host } from './host.ts';
import { leaveReplay, setSelection } from './lab-actions.ts';

/** Shows the latest history as text. */
export async function openHistory({ session }: Host): Promise<void> {
  if (!session.latestHistory) throw noHistory();
  await vscode.window.showTextDocument(vscode.Uri.file(session.latestHistory), { viewColumn: vscode.ViewColumn.One });
}

/**
 * Shows a stored run in the panel.
 * @throws HumanError 'no-history', 'damaged-history', 'foreign-history' or 'unknown-lab' if the run cannot be loaded.
 */
export async function replayHistory({ catalogue, panel, viewer }: Host): Promise<void> {
  const file = await chooseHistory();
  if (!file) return;
  const shared = await readShared(file);
  const labs = await catalogue();
  const { history, truncated } = await readHistory(file);
  if (truncated) {
    void vscode.window.showInformationMessage(
      localize(
        'The file ends in the middle of a line. Only the events before that line are shown.',
        '文件在一行中间截断；以下只显示截断之前的内容。',
      ),
    );
  }
  const { header, events } = await inEditorPaths(history, localFolders());
  const { scene, client } = header;
  // The catalog does not include labs from other users' workspaces. For those labs, use the metadata embedded in the
  // shared page.
  const lab = labOf(header, shared && !labs.some(({ id }) => id === shared.lab.id) ? [shared.lab] : labs);
  if (shared) viewer.addSharedFiles(shared.files);
  await viewer.showClient(lab, client, languageOfRun(lab, { header, events }));
  panel.replay(file, { ...emptyView, lab, scene, client, run: { header, events: [...events] } });
  panel.page.show();
}

/**
 * Shows the run in which the learner's code failed a scene, even if a later run passed.
 * @throws HumanError 'no-history' or 'damaged-history' if the run cannot be loaded.
 */
export async function replayFailure(host: Host, scene: string): Promise<void> {
  const { state } = host.session;
  const result = state.results.find((one) => one.scene === scene && one.failure);
  if (!result?.failure) throw noHistory();
  const { client, failure } = result;
  // Generated scenes do not outlast the lab process, but their histories do.
  const listed = state.lab?.scenes.some(({ id }) => id === scene) ? state.lab : undefined;
  if (listed && failure === result.file) {
    await leaveReplay(host);
    return setSelection(host, { scene, client });
  }
  const { header, events } = await inEditorPaths((await readHistory(failure)).history, localFolders());
  const lab = listed ?? labOf(header, await host.catalogue());
  host.panel.replay(failure, { ...state, lab, scene, client, run: { header, events: [...events] } });
}

/**
 * Saves the panel's run or position as an HTML page.
 * @throws HumanError 'no-history', 'damaged-history' or 'unknown-lab' if the run cannot be loaded, or 'page-unwritable'
 * if it cannot be saved.
 */
export async function shareRun({ catalogue, session, process, panel, dist }: Host): Promise<void> {
  const isStep = session.state.page === 'challenge' && !panel.replayed;
  const step = isStep ? session.position : undefined;
  const file = isStep ? step?.end?.file : (panel.replayed?.file ?? session.selectedHistory);
  const history = file ? (await readHistory(file)).history : session.stepHistory;
  if (!history) throw isStep ? noPosition() : noHistory();
  const { lab, scene, client } = history.header;
  const isApp = isAppRun(history);
  const name = isApp ? `${lab}-${scene.slice(0, 60).replace(/[^\p{L}\p{N}]+/gu, '-')}` : `${lab}-${scene}-${client}`;
  const page = await askWhereToSave(localize('Share this run', '分享本次运行'), `${name}.html`);
  if (!page) return;
  // Older histories may contain unredacted passwords. Register the configured passwords for redaction here, in case no
  // lab has been opened yet.
  registerPasswordsIn(currentSettings());
  const mine = isApp ? null : session.state.mine;
  await sharePage(await inEditorPaths(history, localFolders()), page.fsPath, {
    lab: labOf(history.header, await catalogue()),
    step,
    report: panel.replayed?.view.app?.report,
    mine: mine ?? undefined,
    isOwn: (path) => path === mine || vscode.workspace.getWorkspaceFolder(vscode.Uri.file(path)) !== undefined,
    maskable: async (words) =>
      isApp || !file
        ? words
        : v.parse(v.array(v.string()), await process.request({ method: 'maskable', lab, file, words })),
    package: dist,
    assets: join(dist, 'webview'),
    language: displayLanguage(),
  });
  await announcePage(page);
}

/** Returns the history or shared page in the active editor, or prompts for a file. */
async function chooseHistory(): Promise<string | undefined> {
  const active = vscode.window.activeTextEditor?.document;
  // Check the active tab too, because VS Code does not expose a text editor for very large files.
  const tab = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
  const uri = active?.uri ?? (tab instanceof vscode.TabInputText ? tab.uri : undefined);
  if (uri?.scheme === 'file' && (/\.jsonl$/i.test(uri.path) || containsHistory(active?.getText() ?? ''))) {
    return uri.fsPath;
  }
  const chosen = await vscode.window.showOpenDialog({
    title: localize('Replay a history file', '回放历史文件'),
    filters: {
      [localize('Histories', '历史文件')]: ['jsonl', 'ndjson', 'json', 'txt', 'html', 'htm'],
      [localize('All files', '所有文件')]: ['*'],
    },
  });
  return chosen?.[0]?.fsPath;
}

/**
 * Returns the lab that a run belongs to. If the run came from a fault search or step mode, its scene is added to the
 * lab's scenes.
 * @throws HumanError 'unknown-lab' if the lab is not found.
 */
function labOf(header: RunHeader, labs: readonly LabInfo[]): LabInfo {
  if (isAppRun({ header })) return appLabInfo(header);
  return withSceneOf(findLab(labs, header.lab), header);
}

function noHistory(): HumanError {
  const cause = text('There is no history yet.', '还没有历史文件。');
  return new HumanError('no-history', cause, text('Run a scene first.', '请先运行一个场景。'));
}
