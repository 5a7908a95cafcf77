/** Watch mode: the chosen scene runs again on the learner's file whenever that is saved. */
import * as vscode from 'vscode';
import { type LabInfo, mine } from '../../protocol/catalogue.ts';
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

  /** Begins with a run, or ends it. @throws HumanError 'untrusted-workspace', 'no-folder'… */
  async toggle(target: Target = {}): Promise<void> {
    if (this.#watching) return this.dispose();
    const meant = await resolveScene(this.#host, target);
    if (!meant) return;
    const { lab } = meant;
    await this.#host.exercises.ensure(lab);
    if (this.#watching) return;
    const sign = vscode.window.createStatusBarItem('distributedLab.watch', vscode.StatusBarAlignment.Left);
    sign.name = vscode.l10n.t('Distributed Lab: watch');
    sign.command = commands.watch;
    sign.tooltip = vscode.l10n.t('The scene runs whenever you save your file. Click to stop.');
    sign.backgroundColor = new vscode.ThemeColor('statusBarItem.warningBackground');
    const draw = async (): Promise<void> => {
      const now = await resolveScene(this.#host, { lab: lab.id });
      sign.text = `$(eye) ${vscode.l10n.t('Watching: {0}', localize((now ?? meant).scene.title))}`;
    };
    this.#watching = vscode.Disposable.from(
      sign,
      { dispose: this.#host.session.onChange(() => void draw()) },
      onExerciseSaved(this.#host, (saved) => {
        if (saved.id === lab.id) void this.#run({ lab: lab.id });
      }),
    );
    await draw();
    sign.show();
    await this.#run({ lab: lab.id, scene: meant.scene.id });
  }

  dispose(): void {
    this.#watching?.dispose();
    this.#watching = undefined;
  }

  #run(target: Target): Promise<void> {
    return showingErrors(this.#host.log, () => runScene(this.#host, { ...target, client: mine }));
  }
}

/** Reports saves of an exercise, except those made for a run or during debugging. */
export function onExerciseSaved(host: Host, saved: (lab: LabInfo) => void): vscode.Disposable {
  return vscode.workspace.onDidSaveTextDocument(async ({ uri }) => {
    // Checked before the await, because the flag is set only during the save.
    if (host.exercises.saving || isDebugging()) return;
    const lab = host.exercises.labOf(uri, await host.catalogue());
    if (lab) saved(lab);
  });
}
