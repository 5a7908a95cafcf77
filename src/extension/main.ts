/** Creates the extension's components and registers its contributions. Slow modules are loaded on demand. */

import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import * as vscode from 'vscode';
import type { LabInfo } from '../common/protocol/catalogue.ts';
import type { Host } from './actions/host.ts';
import { registerCommands } from './actions/register-commands.ts';
import { LazyAppTesting } from './app/activation.ts';
import { DocumentViewer } from './editor/document-viewer.ts';
import { LineProblems } from './editor/line-problems.ts';
import { SourceFollower } from './editor/source-follower.ts';
import { registerLenses } from './exercises/code-lenses.ts';
import { ExerciseFiles } from './exercises/exercise-files.ts';
import { ProgressTracker } from './exercises/progress-tracker.ts';
import { registerMigration } from './exercises/workspace-migration.ts';
import { LazyInspector } from './inspector/activation.ts';
import { readCatalogue } from './labs/catalogue.ts';
import { LabStarter } from './labs/lab-starter.ts';
import { LearningStore } from './labs/learning-store.ts';
import { trackLessons } from './labs/lesson-tracker.ts';
import { savedState, savePlace } from './labs/place.ts';
import { SavedResults } from './labs/saved-results.ts';
import { WindowSession } from './labs/window-session.ts';
import { WorkspaceLabs } from './labs/workspace-labs.ts';
import { panelType, views } from './manifest-ids.ts';
import { LabPanel } from './panel/lab-panel.ts';
import { PastRuns } from './panel/past-runs.ts';
import { forkOptions } from './processes/fork-options.ts';
import { LabProcess } from './processes/lab-process.ts';
import { localFolders } from './settings/current-settings.ts';
import { forgetPlayOnLeaving } from './step/play.ts';
import { registerTests } from './test-explorer/test-controller.ts';
import { onLanguageChange } from './ui/display-language.ts';
import { showError, showingErrors } from './ui/notifications.ts';
import { createLog } from './ui/output-channel.ts';
import { addCliToTerminalPath } from './ui/terminal-path.ts';
import { HomeTree } from './views/home-tree.ts';
import { ServersTree } from './views/servers-tree.ts';
import { followActiveExercise, registerStatusBar, syncContextKeys } from './views/status-bar-and-context-keys.ts';

let labProcess: LabProcess | undefined;
let inspector: LazyInspector | undefined;
let appTesting: LazyAppTesting | undefined;

export function activate(context: vscode.ExtensionContext): void {
  const dist = join(context.extensionPath, 'dist');
  const log = createLog();
  const { workspaceFile, workspaceFolders } = vscode.workspace;
  const storage = context.globalStorageUri.fsPath;
  const workspaceId = (workspaceFile ?? workspaceFolders?.[0]?.uri)?.path ?? '';
  const savedResults = new SavedResults(storage, workspaceId);
  const session = new WindowSession(
    savedResults.read(),
    (results) => void savedResults.write(results).catch((error) => log.error(error)),
  );
  const panel = new LabPanel(context.extensionUri);
  const workspaceState = savedState(new SavedResults(storage, `${workspaceId}\nstate`), (error) => log.error(error));
  for (const on of [session, panel]) on.onChange(() => savePlace(workspaceState, session, panel));
  const code = new DocumentViewer(dist);
  labProcess = new LabProcess(forkFrom(dist), {
    view: (message) => {
      panel.update(session.receive(message));
    },
    log: (level, line) => log[level](line),
    folders: localFolders,
    // The panel is still showing the previous lab process's state.
    up: (process) => void process.request({ method: 'snapshot' }).catch(() => undefined),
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
  const starter = new LabStarter(session, labProcess, workspace);
  const exercises = new ExerciseFiles(dist);
  let compileErrors: LineProblems | undefined;
  const host: Host = {
    catalogue,
    session,
    process: labProcess,
    starter,
    panel,
    viewer: code,
    source: new SourceFollower(code, session, panel),
    exercises,
    get compileErrors(): LineProblems {
      compileErrors ??= new LineProblems('distributed-lab-compiler');
      return compileErrors;
    },
    progress: new ProgressTracker(exercises, session, panel, log),
    learning: new LearningStore(storage, (error) => showError(error, log)),
    pastRuns: new PastRuns(session, panel, log),
    resumeChallenge: async () => (await import('./step/step-mode.ts')).stepMode(host).resume(),
    log,
    dist,
    workspaceState,
  };
  inspector = new LazyInspector({
    context,
    log,
    code,
    dist,
    openLesson: async (lesson) => (await import('./actions/lab-actions.ts')).openLesson(host, lesson),
  });
  appTesting = new LazyAppTesting(host, inspector, new SavedResults(storage, `${workspaceId}\nservices`), context);
  const home = new HomeTree(host, workspace);
  context.subscriptions.push(
    home,
    trackLessons(host),
    log,
    code,
    workspace,
    starter,
    panel.onMessage((message) =>
      showingErrors(log, async () =>
        (await import('./actions/panel-message-handler.ts')).handlePanelMessage(host, message),
      ),
    ),
    registerCommands(host, inspector, context),
    addCliToTerminalPath(context),
    syncContextKeys(session),
    followActiveExercise(host),
    { dispose: () => compileErrors?.dispose() },
    exercises.onDidSelect(
      ({ file, created }) =>
        created &&
        showingErrors(log, async () => (await import('./actions/exercise-language.ts')).setUpProject(host, file)),
    ),
    registerTests(host, workspace.onDidChange),
    onLanguageChange(() => panel.sendLanguage()),
    registerMigration(log),
    registerLenses(exercises, catalogue),
    vscode.window.registerTreeDataProvider(views.labs, home),
    vscode.window.registerTreeDataProvider(views.services, new ServersTree(session, inspector)),
    vscode.window.registerWebviewPanelSerializer(panelType, panel),
  );
  // A window that uses no lab needs none of these. Listeners that are added during a change also receive that change.
  const stopWaiting = session.onChange(async () => {
    stopWaiting();
    context.subscriptions.push(registerStatusBar(session), host.progress.follow(), host.pastRuns.follow(), {
      dispose: forgetPlayOnLeaving(session, workspaceState),
    });
    context.subscriptions.push((await import('./editor/verdict-diagnostics.ts')).registerVerdictDiagnostics(session));
  });
}

/**
 * Disconnects the child processes, which finish cleaning up on their own. VS Code allows 5 seconds in total for all
 * extensions to deactivate.
 */
export async function deactivate(): Promise<void> {
  await Promise.all([labProcess?.dispose(), inspector?.close(), appTesting?.close()]);
  appTesting = undefined;
  inspector = undefined;
  labProcess = undefined;
}

function forkFrom(dist: string): () => ReturnType<typeof fork> {
  const window = randomUUID();
  return () => fork(join(dist, 'lab-process.mjs'), [], forkOptions(dist, window));
}
