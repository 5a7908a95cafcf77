/** Prepares the learner's code for Check My Code and Break My Code, and shows their progress in the panel. */
import * as vscode from 'vscode';
import { checkStatus, searchLongerLabel } from '../../common/course/check-status.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { ExerciseCheck } from '../../common/protocol/panel-messages.ts';
import { reportOf } from '../../common/text/errors.ts';
import { commands } from '../manifest-ids.ts';
import { localize } from '../ui/notifications.ts';
import type { Host } from './host.ts';
import { selectExercise, setSelection, startServers } from './lab-actions.ts';
import { exerciseScene } from './lesson-selection.ts';
import { type Attempt, beginAttempt } from './record-attempt.ts';
import { prepareExercise } from './run-scene.ts';

export interface Check {
  readonly attempt: Attempt;
  readonly code: Awaited<ReturnType<typeof prepareExercise>>;
  readonly signal: AbortSignal;
  /** Replaces the state that the panel shows. The last state stays after the check ends. */
  show(state: ExerciseCheck): void;
}

/**
 * Opens the exercise, compiles it, starts the servers and runs `work`.
 * @throws HumanError if the check cannot run. A cancellation or a compile error is shown in the panel instead.
 */
export async function runCheck(host: Host, lab: LabInfo, work: (check: Check) => Promise<unknown>): Promise<void> {
  const { progress, session } = host;
  await selectExercise(host, lab);
  await progress.startCheck(async (signal) => {
    if (signal.aborted || session.state.lab?.id !== lab.id) return;
    // An earlier search's failure must not stay on screen under the new result.
    setSelection(host, { scene: exerciseScene(host, lab) });
    using attempt = await beginAttempt(host, lab);
    let state: ExerciseCheck = { phase: 'preparing' };
    const show = (next: ExerciseCheck): void => {
      state = next;
      progress.showCheck(lab, { ...next, revision: attempt.revision });
    };
    try {
      show(state);
      const code = await prepareExercise(host, attempt, {
        signal,
        progress: (note) => show({ phase: 'preparing', note }),
      });
      signal.throwIfAborted();
      show({ phase: 'preparing' });
      await unlessAborted(signal, startServers(host, lab));
      await work({ attempt, code, signal, show });
      show({ ...state, ended: 'finished' });
    } catch (error) {
      const { code, text, problems = [] } = reportOf(error);
      if (signal.aborted || code === 'cancelled') return show({ ...state, ended: 'canceled', note: undefined });
      const compilation = code === 'does-not-compile' && { note: text, problems: [...problems] };
      show({ phase: state.phase, ended: 'error', ...compilation });
      if (!compilation) throw error;
    }
    notifyIfHidden(host, lab);
  });
}

function notifyIfHidden({ panel, session }: Host, lab: LabInfo): void {
  if (panel.page.visible && session.state.client === mine && !session.state.page) return;
  const { state, label } = checkStatus(lab, session.progressOf(lab.id));
  const message = `${localize(lab.title)} · ${localize(label)}`;
  const open = { title: localize('Open Panel', '打开面板'), command: commands.openExercise, longer: false };
  const longer = { title: localize(searchLongerLabel), command: commands.breakMyCode, longer: true };
  const buttons = state === 'solved' && lab.searched ? [open, longer] : [open];
  void vscode.window.showInformationMessage(message, ...buttons).then((chosen) => {
    if (chosen) void vscode.commands.executeCommand(chosen.command, { lab: lab.id, longer: chosen.longer });
  });
}
