/** Keeps the status bar item and the context keys for `when` clauses in sync with the session. */
import * as vscode from 'vscode';
import { referencePassed } from '../labs/walkthrough.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { commands, contexts } from '../manifest-ids.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { statusLine } from './labels-and-icons.ts';

/** Shows the lab, scene and state in the status bar while a lab is open. Clicking the item opens the panel. */
export function registerStatusBar(session: WindowSession): vscode.Disposable {
  const item = vscode.window.createStatusBarItem('distributedLab.status', vscode.StatusBarAlignment.Left);
  item.name = vscode.l10n.t('Distributed Lab');
  item.command = commands.openPanel;
  item.tooltip = vscode.l10n.t('Open the Distributed Lab panel');
  const end = session.onChange(() => {
    const results = session.shownResultsOf(session.state.lab?.id ?? '');
    const line = statusLine({ ...session.state, results }, displayLanguage());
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
    const { phase, services, results } = session.state;
    set(contexts.labOpen, session.open);
    set(contexts.phase, phase);
    set(
      contexts.servicesRunning,
      services.some(({ state }) => state === 'ready' || state === 'starting'),
    );
    // These keys are never cleared, so completed walkthrough steps stay completed.
    if (results.some(({ outcome }) => outcome === 'violated')) set(contexts.sawViolation, true);
    if (referencePassed(session.state)) set(contexts.sawHold, true);
  });
  return { dispose: end };
}
