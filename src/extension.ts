/** Builds the parts of the extension and registers what it contributes. Everything slow is loaded when it is first needed. */

import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import * as vscode from 'vscode';
import type { Host } from './host/actions/host.ts';
import { openLesson } from './host/actions.ts';
import { readCatalogue } from './host/catalogue.ts';
import { Code } from './host/code.ts';
import { registerCommands } from './host/commands.ts';
import { Diagnostics } from './host/diagnostics.ts';
import { Exercises } from './host/exercise.ts';
import { FaultMap } from './host/fault-map.ts';
import { followWithContexts, followWithStatusBar } from './host/follow.ts';
import { panelType, startPrefix, views } from './host/ids.ts';
import { LazyInspector } from './host/inspector/lazy.ts';
import { KeptResults } from './host/kept-results.ts';
import { LabProcess } from './host/lab-process.ts';
import { labProcessOptions } from './host/lab-process-options.ts';
import { onLanguageChange } from './host/language.ts';
import { Learning } from './host/learning.ts';
import { registerLenses } from './host/lenses.ts';
import { createLog } from './host/log.ts';
import { showError, showingErrors } from './host/messages.ts';
import { Opening } from './host/opening.ts';
import { Panel } from './host/panel.ts';
import { handlePanelMessage } from './host/panel-messages.ts';
import { PastRuns } from './host/past-runs.ts';
import { ServicesTree } from './host/services-tree.ts';
import { Session } from './host/session.ts';
import { provideTerminalCommand } from './host/terminal-command.ts';
import { registerTests } from './host/test-controller.ts';
import { LabsTree } from './host/trees.ts';
import { WorkspaceLabs } from './host/workspace-labs.ts';
import type { LabInfo } from './protocol/catalogue.ts';

let labProcess: LabProcess | undefined;
let inspector: LazyInspector | undefined;

export function activate(context: vscode.ExtensionContext): void {
  const dist = join(context.extensionPath, 'dist');
  const log = createLog();
  const { workspaceFile, workspaceFolders } = vscode.workspace;
  const kept = new KeptResults(
    context.globalStorageUri.fsPath,
    (workspaceFile ?? workspaceFolders?.[0]?.uri)?.path ?? '',
  );
  const session = new Session(kept.read(), (results) => void kept.write(results).catch((error) => log.error(error)));
  const panel = new Panel(context.extensionUri);
  const code = new Code(dist);
  labProcess = new LabProcess(forkFrom(dist), {
    view: (message) => {
      panel.update(session.receive(message));
    },
    log: (level, line) => log[level](line),
    // The page still shows what the process before it knew.
    up: (process) => void process.ask({ method: 'snapshot' }).catch(() => undefined),
    down: (error) => {
      session.closed();
      panel.update(session.snapshot());
      if (error) showError(error, log);
    },
  });
  let labs: Promise<readonly LabInfo[]> | undefined;
  const workspace = new WorkspaceLabs(labProcess, log, dist);
  const catalogue = async (): Promise<readonly LabInfo[]> => {
    labs ??= readCatalogue(join(dist, 'catalogue.json'));
    return [...(await labs), ...(await workspace.all()).labs];
  };
  const opening = new Opening(session, labProcess, workspace);
  const exercises = new Exercises(dist);
  const faultMap = new FaultMap();
  const host: Host = {
    catalogue,
    session,
    process: labProcess,
    opening,
    panel,
    code,
    exercises,
    learning: new Learning(exercises, session, panel, log),
    pastRuns: new PastRuns(session, panel, log),
    faultMap,
    log,
    dist,
    memory: context.workspaceState,
  };
  inspector = new LazyInspector({ context, log, code, dist, openLesson: (lesson) => openLesson(host, lesson) });
  context.subscriptions.push(
    log,
    code,
    workspace,
    opening,
    panel.onMessage((message) => showingErrors(log, () => handlePanelMessage(host, message))),
    registerCommands(host, inspector, labCommands(context)),
    provideTerminalCommand(context),
    followWithStatusBar(session),
    followWithContexts(session),
    new Diagnostics(session),
    faultMap,
    registerTests(host, workspace.onDidChange),
    host.learning.follow(),
    host.pastRuns.follow(),
    onLanguageChange(() => panel.speak()),
    registerLenses(exercises, catalogue),
    vscode.window.registerTreeDataProvider(views.labs, new LabsTree(catalogue, session, workspace)),
    vscode.window.registerTreeDataProvider(views.services, new ServicesTree(session, inspector)),
    vscode.window.registerWebviewPanelSerializer(panelType, panel),
  );
}

/** All extensions together have 5 s for this; the child processes finish their cleanup by themselves once they are disconnected. */
export async function deactivate(): Promise<void> {
  await Promise.all([labProcess?.dispose(), inspector?.close()]);
  inspector = undefined;
  labProcess = undefined;
}

function forkFrom(dist: string): () => ReturnType<typeof fork> {
  const window = randomUUID();
  return () => fork(join(dist, 'lab-process.mjs'), [], labProcessOptions(dist, window));
}

function labCommands(context: vscode.ExtensionContext): string[] {
  const { contributes } = context.extension.packageJSON as { contributes: { commands: { command: string }[] } };
  return contributes.commands.map(({ command }) => command).filter((command) => command.startsWith(startPrefix));
}
