/** A history from a file, shown in the panel as its run was. Apart, because it loads the reader and its schemas. */
import * as vscode from 'vscode';
import { containsHistory } from '../history/page.ts';
import { readHistory } from '../history/read.ts';
import type { LabInfo } from '../protocol/catalogue.ts';
import type { RunHeader } from '../protocol/history.ts';
import { brokenScene, brokenSceneInfo } from '../protocol/search.ts';
import type { View } from '../protocol/view.ts';
import { findLab } from './catalogue.ts';

/** The history that the person means, or the page of a shared run: the history in the active editor, else what they choose; nothing when they turn away. */
export async function chooseHistory(): Promise<string | undefined> {
  const active = vscode.window.activeTextEditor?.document;
  // A very large file has a tab but no text editor.
  const tab = vscode.window.tabGroups.activeTabGroup.activeTab?.input;
  const uri = active?.uri ?? (tab instanceof vscode.TabInputText ? tab.uri : undefined);
  if (uri?.scheme === 'file' && (/\.jsonl$/i.test(uri.path) || containsHistory(active?.getText() ?? ''))) {
    return uri.fsPath;
  }
  const chosen = await vscode.window.showOpenDialog({
    title: vscode.l10n.t('Replay a history file'),
    filters: {
      [vscode.l10n.t('Histories')]: ['jsonl', 'ndjson', 'json', 'txt', 'html', 'htm'],
      [vscode.l10n.t('All files')]: ['*'],
    },
  });
  return chosen?.[0]?.fsPath;
}

/**
 * The view of a history.
 * @throws HumanError 'no-history', 'damaged-history', 'foreign-history', 'unknown-lab'
 */
export async function viewOf(file: string, labs: readonly LabInfo[]): Promise<View> {
  const { history, truncated } = await readHistory(file);
  const { header, events } = history;
  if (truncated) {
    void vscode.window.showInformationMessage(
      vscode.l10n.t('The file breaks off in the middle of a line; what is before it is shown.'),
    );
  }
  return {
    lab: labOf(header, labs),
    scene: header.scene,
    client: header.client,
    mine: null,
    phase: 'closed',
    services: [],
    results: [],
    run: { header, events: [...events] },
  };
}

/** The lab of a run, with the scene that a search had found for it. @throws HumanError 'unknown-lab' */
export function labOf({ lab, scene, processes }: RunHeader, labs: readonly LabInfo[]): LabInfo {
  const known = findLab(labs, lab);
  const found = scene === brokenScene ? [brokenSceneInfo(processes)] : [];
  return { ...known, scenes: [...known.scenes, ...found] };
}
