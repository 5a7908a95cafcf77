/** Quick picks for labs, scenes and clients. Each resolves with undefined if the user cancels. */
import { relative } from 'node:path';
import * as vscode from 'vscode';
import { codeChoices, offeredChoices } from '../../common/course/client-choices.ts';
import { cardsOf } from '../../common/course/lab-cards.ts';
import { sceneTitle } from '../../common/course/lesson-steps.ts';
import { byTrack, trackTitles } from '../../common/course/tracks.ts';
import type { LabInfo, SceneInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { Learning } from '../../common/protocol/lesson-progress.ts';
import type { ChallengeInfo } from '../../common/protocol/step/step-state.ts';
import { type Text, text } from '../../common/text/text.ts';
import { exerciseFile } from '../../common/workspace/exercise-paths.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { localize } from '../ui/notifications.ts';
import { challengeLine, courseLine, joined } from '../views/course-progress.ts';
import { sceneLine } from '../views/labels-and-icons.ts';
import { iconOf } from '../views/theme-icon.ts';
import type { Host } from './host.ts';

interface Item<T> extends vscode.QuickPickItem {
  readonly value?: T;
}

/** Lists the labs in course order, each with its interview questions and the user's progress. */
export async function pickLab(
  labs: readonly LabInfo[],
  session: WindowSession,
  learning?: Learning,
): Promise<LabInfo | undefined> {
  const items = byTrack(labs).flatMap(({ track, labs }): Item<LabInfo>[] => [
    { label: localize(trackTitles[track]), kind: vscode.QuickPickItemKind.Separator },
    ...labs.map((lab) => {
      const { icon, description } = courseLine(lab, session.resultsOf(lab.id), learning?.labs[lab.id]);
      return {
        label: localize(lab.title),
        // As in the Command Palette, a translated title can also be found by its English one.
        description: localize(
          joined([text('', lab.title.en), description, lab.folder !== undefined && text('workspace', '工作区')]),
        ),
        detail: plain(lab.card ? joined(cardsOf(lab).map(({ question }) => question)) : lab.summary),
        iconPath: iconOf(icon),
        value: lab,
      };
    }),
  ]);
  return pick(items, localize('Choose a lab', '选择一个实验'));
}

/** Prompts the user to choose a scene. The list shows each scene's latest results. */
export async function pickScene(
  { session, learning }: Host,
  lab: LabInfo,
  chosen: string,
): Promise<string | undefined> {
  const results = session.shownResultsOf(lab.id);
  const progress = (await learning.read()).labs[lab.id];
  const items = lab.scenes.map((scene, i) => {
    const { icon, description } = sceneLine(lab, scene.id, results);
    return {
      label: `${i + 1} ${localize(sceneTitle(scene, results, progress))}`,
      description: localize(description),
      detail: plain(scene.lesson?.setup ?? scene.text),
      iconPath: new vscode.ThemeIcon(icon.id),
      picked: scene.id === chosen,
      value: scene.id,
    };
  });
  return pick(items, localize('Choose a scene to run', '选择要运行的场景'));
}

export function pickChallenge(lab: LabInfo, learning: Learning): Promise<ChallengeInfo | undefined> {
  const items = (lab.challenges ?? []).map((challenge) => {
    const { icon, description } = challengeLine(challenge, learning.labs[lab.id]);
    return {
      label: localize(challenge.title),
      description: localize(description),
      detail: plain(challenge.setup),
      iconPath: iconOf(icon),
      value: challenge,
    };
  });
  return pick(items, localize('Choose a challenge', '选择挑战'));
}

/** Prompts for the code to step through. The code that the challenge was written for comes first. */
export function pickChallengeCode(lab: LabInfo, { client, fixed }: ChallengeInfo): Promise<string | undefined> {
  const roles = [
    [client, text('the flawed code', '有缺陷的代码')],
    [fixed, text('the fixed code', '修复后的代码')],
    [mine, text('your exercise', '你的练习')],
  ] as const;
  const items = roles.map(([value, role]) => ({
    label: localize(codeChoices(lab).find(({ id }) => id === value)?.title ?? role),
    description: localize(role),
    value,
  }));
  return pick(items, localize('Choose the code that the clients run', '选择客户端运行的代码'));
}

/** Prompts for the implementation that the lab's clients run. */
export function pickClient(lab: LabInfo, chosen: string): Promise<string | undefined> {
  const workspace = vscode.workspace.workspaceFolders?.[0]?.uri.fsPath ?? '';
  const own = relative(workspace, exerciseFile(workspace, lab.id));
  const items = offeredChoices(lab, chosen).map(({ id, title, file }) => ({
    label: localize(title),
    description: id === chosen ? localize('selected', '当前选择') : '',
    detail: file ?? own,
    value: id,
  }));
  return pick(items, localize('Choose the code that the clients run', '选择客户端运行的代码'));
}

/** Prompts for the process to debug, unless the scene has only one. */
export async function pickProcess({ processes }: SceneInfo): Promise<string | undefined> {
  if (processes.length < 2) return processes[0];
  const items = processes.map((process) => ({ label: process, value: process }));
  return pick(items, localize('Choose the client to debug', '选择要调试的客户端'));
}

export async function pick<T>(items: Item<T>[], placeHolder: string): Promise<T | undefined> {
  const chosen = await vscode.window.showQuickPick(items, {
    placeHolder,
    matchOnDescription: true,
    matchOnDetail: true,
  });
  return chosen?.value;
}

// Quick picks do not render Markdown.
function plain(markdown: Text): string {
  return localize(markdown).replace(/[`*]/g, '');
}
