import * as vscode from 'vscode';
import type { FromPanel } from '../../common/protocol/panel-messages.ts';
import { sceneOfChallenge } from '../../common/protocol/step/moves.ts';
import { savedPlace } from '../labs/place.ts';
import { appCommands, contexts } from '../manifest-ids.ts';
import { runPracticeAction } from '../practice/practice-page.ts';
import { handleStepRequest, startStepMode } from '../step/step-actions.ts';
import { isStepping, stepMode } from '../step/step-mode.ts';
import { markDone, openExercise, showHint, showSolution, startNextLab } from './exercise-actions.ts';
import { changeLanguage } from './exercise-language.ts';
import type { Host } from './host.ts';
import { leaveReplay, openGuide, openLesson, refreshPanel, resetLab, selectAndShow } from './lab-actions.ts';
import { openStep, predict, setCodeLanguage } from './lesson-actions.ts';
import { abortScene, runScene } from './run-scene.ts';
import { showCode } from './show-code.ts';

export async function handlePanelMessage(host: Host, message: FromPanel): Promise<unknown> {
  const { process, viewer, session, progress, pastRuns } = host;
  switch (message.type) {
    case 'ready':
      await (session.state.lab ? refreshPanel(host) : restorePlace(host));
      await progress.refresh();
      return pastRuns.refresh();
    case 'choose':
      await leaveReplay(host);
      return selectAndShow(host, { scene: message.scene, client: message.client });
    case 'step':
      return openStep(host, message.lab, message.step);
    case 'predict':
      return predict(host, message.option);
    case 'code-language':
      return setCodeLanguage(host, message.language);
    case 'step-mode':
      return handleStepRequest(host, message.request);
    case 'run':
      return isStepping(host) ? stepMode(host).resume() : runShown(host);
    case 'abort':
      return isStepping(host) && stepMode(host).busy ? stepMode(host).cancel() : abortScene(host);
    case 'reset':
      await leaveReplay(host);
      return resetLab(host);
    case 'guide':
      return openGuide(host);
    case 'sample':
      return vscode.commands.executeCommand(appCommands.addSampleService, message.folder);
    case 'lesson':
      return openLesson(host, message.lesson);
    case 'scenario':
    case 'search-service':
      // The controller of Break My Service handles these messages.
      return undefined;
    case 'share':
      return (await import('./replay-and-share.ts')).shareRun(host);
    case 'exercise':
      return exerciseActions[message.action](host);
    case 'interview':
      return (await import('./interview-questions.ts')).handleInterviewMessage(host, message);
    case 'practice':
      return runPracticeAction(message.action);
    case 'incident':
      return vscode.commands.executeCommand(appCommands.startIncident, { isFirst: true });
    case 'failure':
      return (await import('./replay-and-share.ts')).replayFailure(host, message.scene);
    case 'fault':
      return process.request({ method: 'fault', fault: message.fault, target: message.target, on: message.on });
    case 'follow':
      return host.source.follow(message);
    case 'goto':
      await viewer.showLine(message.line, session.state.mine);
      return vscode.commands.executeCommand('setContext', contexts.sawLine, true);
  }
}

/** Only a panel that VS Code has restored loads before a lab is selected. */
async function restorePlace(host: Host): Promise<void> {
  const { practice, interview } = savedPlace(host.workspaceState);
  if (interview && !host.panel.interview) host.panel.setInterview(interview);
  if (interview && !interview.collapsed) host.panel.scrollTo('interview');
  if (practice) await vscode.commands.executeCommand(practice.command, practice.target);
  await refreshPanel(host);
  // VS Code does not restore the tabs of lab code, and leaves their group empty.
  const { visibleTextEditors, tabGroups } = vscode.window;
  const { state, chosen } = host.session;
  const hasRoom = visibleTextEditors.length === 0 && tabGroups.all.length > 1;
  if (state.lab && hasRoom && !host.panel.replayed) await showCode(host, state.lab, chosen);
}

/** Runs the displayed scene. A replayed run from step mode has none, so its challenge opens instead. */
async function runShown(host: Host): Promise<unknown> {
  const view = host.panel.replayed?.view;
  const challenge = view?.lab?.challenges?.find(({ id }) => sceneOfChallenge(id) === view.scene)?.id;
  const target = await leaveReplay(host);
  return challenge ? startStepMode(host, { ...target, challenge }) : runScene(host, target);
}

const exerciseActions = {
  open: openExercise,
  hint: showHint,
  solution: showSolution,
  language: changeLanguage,
  done: markDone,
  check: async (host: Host): Promise<void> => (await import('./check-my-code.ts')).checkMyCode(host),
  longer: async (host: Host): Promise<void> => (await import('./break-my-code.ts')).searchLonger(host),
  next: startNextLab,
};
