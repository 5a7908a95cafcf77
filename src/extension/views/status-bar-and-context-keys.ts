/** Keeps the status bar item and the context keys for `when` clauses in sync with the session. */
import * as vscode from 'vscode';
import { isChecking } from '../../common/course/exercise-results.ts';
import { folderName } from '../../common/workspace/exercise-paths.ts';
import type { Host } from '../actions/host.ts';
import { fixPassed } from '../labs/walkthrough.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { commands, contexts } from '../manifest-ids.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { statusLine } from './labels-and-icons.ts';

/** Shows the lab, scene and state in the status bar while a lab is open. Clicking the item opens the panel. */
export function registerStatusBar(session: WindowSession): vscode.Disposable {
  const item = vscode.window.createStatusBarItem('distributedLab.status', vscode.StatusBarAlignment.Left);
  item.name = 'Distributed Lab';
  item.command = commands.openPanel;
  item.tooltip = localize('Open the Distributed Lab panel', '打开 Distributed Lab 面板');
  const end = session.onChange(() => {
    const lab = session.state.lab?.id ?? '';
    const results = session.shownResultsOf(lab);
    const line = statusLine({ ...session.state, results }, displayLanguage(), session.progressOf(lab));
    if (!line) return item.hide();
    item.text = `$(${line.icon}) ${line.text}`;
    item.show();
  });
  return vscode.Disposable.from(item, { dispose: end });
}

/** Updates the context keys whenever the session changes. */
export function syncContextKeys(session: WindowSession): vscode.Disposable {
  const known = new Map<string, unknown>();
  const set = (key: string, value: unknown): void => {
    if (known.get(key) === value) return;
    known.set(key, value);
    void vscode.commands.executeCommand('setContext', key, value);
  };
  const end = session.onChange(() => {
    const { lab, phase, services, results } = session.state;
    const progress = session.progressOf(lab?.id ?? '');
    set(contexts.labSelected, lab !== null);
    set(contexts.labOpen, session.open);
    set(contexts.stepping, session.state.page === 'challenge');
    set(contexts.phase, isChecking(progress) ? 'running' : phase);
    set(
      contexts.servicesRunning,
      services.some(({ state }) => state === 'ready' || state === 'starting'),
    );
    // These keys are never cleared, so completed walkthrough steps stay completed.
    if (results.some(({ outcome }) => outcome === 'violated')) set(contexts.sawViolation, true);
    if (session.state.mine) set(contexts.sawExercise, true);
    if (fixPassed(results)) set(contexts.sawHold, true);
  });
  return { dispose: end };
}

/** Offers the exercise commands in the Command Palette while an exercise is being edited, even if no lab is selected. */
export function followActiveExercise({ exercises, catalogue }: Host): vscode.Disposable {
  let shown = false;
  const update = async (): Promise<void> => {
    const uri = vscode.window.activeTextEditor?.document.uri;
    // Files outside the exercise folder must not load the catalog.
    const labs = uri?.path.includes(folderName) ? await catalogue().catch(() => []) : undefined;
    const active = Boolean(uri && labs && exercises.labOf(uri, labs, true));
    if (active === shown || uri !== vscode.window.activeTextEditor?.document.uri) return;
    shown = active;
    await vscode.commands.executeCommand('setContext', contexts.exerciseActive, active);
  };
  void update();
  return vscode.window.onDidChangeActiveTextEditor(update);
}
