import * as vscode from 'vscode';
import type { FromPanel } from '../protocol/panel.ts';
import type { Actions, Parts } from './actions.ts';
import type { ExerciseActions } from './exercise-actions.ts';
import { contexts } from './ids.ts';
import type { Learning } from './learning.ts';
import { showError } from './messages.ts';
import type { PastRuns } from './past-runs.ts';

/** What messages end in. */
export interface Deeds {
  readonly actions: Actions;
  readonly exercise: ExerciseActions;
  readonly learning: Learning;
  readonly pastRuns: PastRuns;
}

/** Does what the panel's page asks; never throws, errors are shown. */
export async function obeyPanel(message: FromPanel, deeds: Deeds, parts: Parts): Promise<void> {
  try {
    await obey(message, deeds, parts);
  } catch (error) {
    showError(error, parts.log);
  }
}

async function obey(message: FromPanel, deeds: Deeds, { process, code, session }: Parts): Promise<unknown> {
  const { actions, exercise, learning, pastRuns } = deeds;
  switch (message.type) {
    case 'ready':
      await actions.refreshPanel();
      await learning.refresh();
      return pastRuns.refresh();
    case 'choose':
      await actions.leaveReplay();
      return actions.choose({ scene: message.scene, client: message.client });
    case 'run':
      return actions.run(await actions.leaveReplay());
    case 'abort':
      return actions.abort();
    case 'reset':
      await actions.leaveReplay();
      return actions.reset();
    case 'guide':
      return actions.openGuide();
    case 'share':
      return actions.shareRun();
    case 'exercise':
      return obeyCard(message.action, exercise);
    case 'fault':
      return process.ask({ method: 'fault', fault: message.fault, target: message.target, on: message.on });
    case 'goto':
      await code.showLine(message.line, session.standing.mine);
      return vscode.commands.executeCommand('setContext', contexts.sawLine, true);
  }
}

type CardAction = Extract<FromPanel, { type: 'exercise' }>['action'];

function obeyCard(action: CardAction, exercise: ExerciseActions): Promise<unknown> {
  switch (action) {
    case 'open':
      return exercise.open();
    case 'hint':
      return exercise.hint();
    case 'solution':
      return exercise.showSolution();
    case 'done':
      return exercise.markDone();
    case 'break':
      return exercise.breakIt({}, false);
    case 'next':
      return exercise.next();
  }
}
