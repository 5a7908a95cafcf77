/** The commands of package.json, each bound to what it does. */
import * as vscode from 'vscode';
import type { ServiceStatus } from '../protocol/view.ts';
import type { Parts } from './actions.ts';
import { copySecret } from './clipboard.ts';
import type { DebugTarget } from './debug.ts';
import { commands, startPrefix } from './ids.ts';
import type { LazyInspector } from './inspector/lazy.ts';
import { showError } from './messages.ts';
import type { Deeds } from './panel-messages.ts';
import { Reveal } from './reveal.ts';
import type { LabNode } from './trees.ts';
import { Watch } from './watch.ts';

/**
 * Registers every command; what one throws is shown.
 * @param labCommands ids of the commands that start one lab each
 */
export function registerCommands(
  { actions, exercise }: Pick<Deeds, 'actions' | 'exercise'>,
  parts: Parts,
  inspector: LazyInspector,
  labCommands: readonly string[],
): vscode.Disposable {
  const { log } = parts;
  const watch = new Watch(actions, parts);
  const reveal = new Reveal(parts.session, parts.panel);
  const all: Readonly<Record<string, (argument?: unknown) => unknown>> = {
    [commands.start]: () => actions.start(),
    [commands.startThisLab]: (node) => actions.start(target(node).lab),
    [commands.runScene]: () => actions.run({}, { ask: true }),
    [commands.runThisScene]: (node) => actions.run(target(node)),
    [commands.stopScene]: () => actions.abort(),
    [commands.breakMyCode]: (node) => exercise.breakIt(target(node)),
    [commands.watchTrial]: async (trial) => (await import('./break.ts')).watchTrial(actions, parts, trial),
    [commands.chooseClient]: () => actions.chooseClient(),
    [commands.nextScene]: () => actions.nextScene(),
    [commands.resetLab]: () => actions.reset(),
    [commands.openPanel]: () => actions.openPanel(),
    [commands.openGuide]: (node) => actions.openGuide(target(node).lab),
    [commands.stopServices]: () => Promise.all([actions.stopServices(), inspector.offerToStopSandbox()]),
    [commands.copyAddress]: async (service) =>
      copySecret(String(await parts.process.ask({ method: 'url', service: (service as ServiceStatus).id }))),
    [commands.doctor]: async () => (await import('./doctor.ts')).runDoctor(parts),
    [commands.openHistory]: () => actions.openHistory(),
    [commands.replayHistory]: () => actions.replayHistory(),
    [commands.shareRun]: () => actions.shareRun(),
    [commands.showLog]: () => log.show(),
    [commands.debugScene]: async (node) => (await import('./debug.ts')).debugScene(actions, parts, debugTarget(node)),
    [commands.showOnTimeline]: () => reveal.show(),
    [commands.watch]: (node) => watch.toggle(target(node)),
    [commands.openExercise]: (node) => exercise.open(target(node)),
    [commands.runExercise]: (node) => exercise.run(target(node)),
    [commands.hint]: (node) => exercise.hint(target(node)),
    [commands.showSolution]: (node) => exercise.showSolution(target(node)),
    [commands.markDone]: (node) => exercise.markDone(target(node)),
    [commands.resetExercise]: (node) => exercise.beginAgain(target(node)),
    [commands.questions]: async () => (await import('./interview.ts')).showQuestions(parts),
    [commands.askQuestion]: async (node) => (await import('./interview.ts')).askQuestion(actions, parts, target(node)),
  };
  const startLab = labCommands.map((id) => [id, () => actions.start(id.slice(startPrefix.length))] as const);
  return vscode.Disposable.from(
    watch,
    reveal,
    ...[...Object.entries(all), ...startLab].map(([id, run]) =>
      vscode.commands.registerCommand(id, async (argument?: unknown) => {
        try {
          await run(argument);
        } catch (error) {
          showError(error, log);
        }
      }),
    ),
  );
}

/** As {@link target}, with the client to debug, where one is named. */
function debugTarget(node: unknown): DebugTarget {
  const { process } = (node ?? {}) as { process?: unknown };
  return { ...target(node), ...(typeof process === 'string' ? { process } : {}) };
}

/** The lab and the scene of a tree's node; of a key binding with arguments `{lab, scene}` too. Nothing for anything else. */
function target(node: unknown): { lab?: string; scene?: string } {
  if (typeof node !== 'object' || node === null) return {};
  const { lab, scene } = node as Partial<Extract<LabNode, { type: 'scene' }>>;
  return {
    ...(lab ? { lab: typeof lab === 'string' ? lab : lab.id } : {}),
    ...(scene ? { scene: typeof scene === 'string' ? scene : scene.id } : {}),
  };
}
