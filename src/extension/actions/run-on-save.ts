/** Watch mode, which reruns the selected scene whenever the learner saves their exercise. */
import * as vscode from 'vscode';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { commands } from '../manifest-ids.ts';
import { localize, showingErrors } from '../ui/notifications.ts';
import { isDebugging } from './debug-scene.ts';
import type { Host, Target } from './host.ts';
import { resolveScene } from './lab-actions.ts';
import { runScene } from './run-scene.ts';

export class RunOnSave implements vscode.Disposable {
  readonly #host: Host;
  #watching: vscode.Disposable | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Turns watch mode on and runs the scene once, or turns watch mode off.
   * @throws HumanError if the exercise is unavailable, such as 'untrusted-workspace' or 'no-folder'.
   */
  async toggle(target: Target = {}): Promise<void> {
    if (this.#watching) return this.dispose();
    const resolved = await resolveScene(this.#host, target);
    if (!resolved) return;
    const { lab } = resolved;
    await this.#host.exercises.ensure(lab);
    if (this.#watching) return;
    const statusItem = vscode.window.createStatusBarItem('distributedLab.watch', vscode.StatusBarAlignment.Left);
    statusItem.name = localize('Distributed Lab: watch', 'Distributed Lab：监视');
    statusItem.command = commands.watch;
    statusItem.tooltip = localize(
      'The scene runs whenever you save your file. Click to stop.',
      '每次保存文件都会运行场景。点击可停止。',
    );
    statusItem.backgroundColor = new vscode.ThemeColor('statusBarItem.warningBackground');
    const draw = async (): Promise<void> => {
      const now = await resolveScene(this.#host, { lab: lab.id });
      const title = localize((now ?? resolved).scene.title);
      statusItem.text = `$(eye) ${localize(`Watching: ${title}`, `正在监视：${title}`)}`;
    };
    this.#watching = vscode.Disposable.from(
      statusItem,
      { dispose: this.#host.session.onChange(() => void draw()) },
      onExerciseSaved(this.#host, (saved) => {
        if (saved.id === lab.id) void this.#run({ lab: lab.id });
      }),
    );
    await draw();
    statusItem.show();
    await this.#run({ lab: lab.id, scene: resolved.scene.id });
  }

  dispose(): void {
    this.#watching?.dispose();
    this.#watching = undefined;
  }

  #run(target: Target): Promise<void> {
    return showingErrors(this.#host.log, () => runScene(this.#host, { ...target, client: mine }));
  }
}

/**
 * Calls `saved` when the user saves an exercise. Ignores the automatic save before a run and any saves during
 * debugging or step mode.
 */
export function onExerciseSaved(host: Host, saved: (lab: LabInfo) => void): vscode.Disposable {
  return vscode.workspace.onDidSaveTextDocument(async ({ uri }) => {
    // Check `saving` before the first await, because the flag is cleared as soon as the save finishes.
    if (host.exercises.saving || isDebugging() || host.session.state.page === 'challenge') return;
    const lab = host.exercises.labOf(uri, await host.catalogue(), true);
    if (lab) saved(lab);
  });
}
