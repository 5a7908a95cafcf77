/** Binds the commands declared in package.json to their handlers. */
import type * as vscode from 'vscode';
import type { LabServerStatus } from '../../common/protocol/panel-state.ts';
import type { LazyInspector } from '../inspector/activation.ts';
import { commands } from '../manifest-ids.ts';
import type { ShowOnTimeline } from '../panel/show-on-timeline.ts';
import { startStepMode } from '../step/step-actions.ts';
import { stepMode } from '../step/step-mode.ts';
import { copySecret } from '../ui/clipboard.ts';
import type { RowTarget } from '../views/row.ts';
import type { DebugTarget } from './debug-scene.ts';
import { markDone, openExercise, resetExercise, runExercise, showHint, showSolution } from './exercise-actions.ts';
import { changeLanguage } from './exercise-language.ts';
import type { Host } from './host.ts';
import { nextScene, openGuide, openPanel, resetLab, startLab, stopServers } from './lab-actions.ts';
import { chooseClient } from './lesson-actions.ts';
import { RunOnSave } from './run-on-save.ts';
import { abortScene, runScene } from './run-scene.ts';

export type CommandHandlers = Readonly<
  Record<(typeof commands)[keyof typeof commands], (argument?: unknown) => unknown>
>;

export function commandHandlers(
  host: Host,
  inspector: LazyInspector,
  reveal: ShowOnTimeline,
  subscriptions: vscode.Disposable[],
): CommandHandlers {
  const watch = new RunOnSave(host);
  subscriptions.push(watch);
  return {
    [commands.start]: () => startLab(host),
    [commands.startThisLab]: async (node) => {
      const corePath = (node as RowTarget | undefined)?.corePath;
      if (typeof corePath === 'boolean') await host.learning.change((all) => ({ ...all, corePath }));
      await startLab(host, target(node).lab);
    },
    [commands.runScene]: () => runScene(host, {}, { ask: true }),
    [commands.runThisScene]: (node) => runScene(host, target(node)),
    [commands.stopScene]: () => abortScene(host),
    [commands.checkMyCode]: async (node) => (await import('./check-my-code.ts')).checkMyCode(host, target(node)),
    [commands.breakMyCode]: async (node) => {
      const { breakMyCode, searchLonger } = await import('./break-my-code.ts');
      await ((node as { longer?: boolean } | undefined)?.longer ? searchLonger : breakMyCode)(host, target(node));
    },
    [commands.watchTrial]: async (faultCase) => (await import('./break-my-code.ts')).runFaultCase(host, faultCase),
    [commands.chooseClient]: () => chooseClient(host),
    [commands.nextScene]: () => nextScene(host),
    [commands.resetLab]: () => resetLab(host),
    [commands.openPanel]: () => openPanel(host),
    [commands.openGuide]: (node) => openGuide(host, target(node).lab),
    [commands.openManual]: (page) => host.viewer.showManual(page),
    [commands.addSampleProgram]: async () => (await import('../app/new-files.ts')).addSampleProgram(host.dist),
    [commands.stopServices]: () => Promise.all([stopServers(host), inspector.offerToStopSandbox()]),
    [commands.copyAddress]: async (service) =>
      copySecret(String(await host.process.request({ method: 'url', service: (service as LabServerStatus).id }))),
    [commands.doctor]: async () => (await import('./doctor.ts')).runDoctor(host),
    [commands.openHistory]: async () => (await import('./replay-and-share.ts')).openHistory(host),
    [commands.replayHistory]: async () => (await import('./replay-and-share.ts')).replayHistory(host),
    [commands.shareRun]: async () => (await import('./replay-and-share.ts')).shareRun(host),
    [commands.stepMode]: (node) => startStepMode(host, target(node)),
    [commands.undoMove]: () => stepMode(host).undo(),
    [commands.restartChallenge]: () => stepMode(host).restart(),
    [commands.saveSchedule]: async () => (await import('../step/schedule-files.ts')).saveSchedule(host),
    [commands.openSchedule]: async () => (await import('../step/schedule-files.ts')).openSchedule(host),
    [commands.showLog]: () => host.log.show(),
    [commands.debugScene]: async (node) => (await import('./debug-scene.ts')).debugScene(host, target(node)),
    [commands.showOnTimeline]: () => reveal.show(),
    [commands.watch]: (node) => watch.toggle(target(node)),
    [commands.openExercise]: (node) => openExercise(host, target(node)),
    [commands.runExercise]: (node) => runExercise(host, target(node)),
    [commands.hint]: (node) => showHint(host, target(node)),
    [commands.showSolution]: (node) => showSolution(host, target(node)),
    [commands.markDone]: (node) => markDone(host, target(node)),
    [commands.resetExercise]: (node) => resetExercise(host, target(node)),
    [commands.changeLanguage]: (node) => changeLanguage(host, target(node)),
    [commands.questions]: async () => (await import('./interview-questions.ts')).showQuestions(host),
    [commands.askQuestion]: async (node) => (await import('./interview-questions.ts')).askQuestion(host, target(node)),
    [commands.reviewCode]: async (node) =>
      (await import('../practice/code-review.ts')).reviewCode(host, { ...target(node), round: Object(node).round }),
  };
}

/**
 * Extracts the target from a tree node or a keybinding's `{lab, scene, client}` argument. Returns an empty target for
 * any other value. The argument may also name the `process` to debug.
 */
function target(node: unknown): DebugTarget {
  if (typeof node !== 'object' || node === null) return {};
  const { lab, scene, card, client, process, challenge } = node as Record<string, unknown>;
  return {
    ...(typeof card === 'string' ? { card } : {}),
    ...(typeof client === 'string' ? { client } : {}),
    ...(typeof process === 'string' ? { process } : {}),
    ...(typeof challenge === 'string' ? { challenge } : {}),
    ...(lab && typeof lab === 'string' ? { lab } : {}),
    ...(scene && typeof scene === 'string' ? { scene } : {}),
  };
}
