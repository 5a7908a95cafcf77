/** Selects, starts, resets and stops labs. */
import * as vscode from 'vscode';
import { reviewIn } from '../../common/course/code-reviews.ts';
import type { LabInfo, SceneInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { Lesson } from '../../common/protocol/lesson.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { makeRoomForLesson } from '../editor/make-room.ts';
import { findLab } from '../labs/catalogue.ts';
import { savedPlace } from '../labs/place.ts';
import type { Choice } from '../labs/window-session.ts';
import { localize } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import type { Host, Target } from './host.ts';
import { enterStep, exerciseScene, resumeAt, resumeLesson, stepOfScene } from './lesson-selection.ts';
import { pickLab } from './quick-picks.ts';
import { showCode } from './show-code.ts';

/** Returns the specified or current lab, prompting for one if necessary. Returns undefined if the user cancels. */
export async function resolveLab(
  { catalogue, session, learning }: Host,
  id: string | undefined,
): Promise<LabInfo | undefined> {
  const labs = await catalogue();
  return id === undefined ? (session.state.lab ?? pickLab(labs, session, await learning.read())) : findLab(labs, id);
}

/** Resolves a lab as {@link resolveLab} does, along with the specified or selected scene. */
export async function resolveScene(
  host: Host,
  target: Target,
): Promise<{ lab: LabInfo; scene: SceneInfo } | undefined> {
  const lab = await resolveLab(host, target.lab);
  const id = lab && (target.scene ?? host.session.chosenIn(lab).scene);
  const scene = lab?.scenes.find((candidate) => candidate.id === id);
  return lab && scene && { lab, scene };
}

export function currentLab({ session }: Host): LabInfo {
  if (session.state.lab) return session.state.lab;
  const cause = text('No lab is open.', '尚未打开任何实验。');
  throw new HumanError('no-lab', cause, text('Start a lab first.', '请先开始一个实验。'));
}

/**
 * Shows a lab and starts its servers. Prompts for the lab if none is specified.
 * @param at what to show. By default, the lesson continues where the learner left it.
 */
export async function startLab(host: Host, id?: string, at?: Choice): Promise<void> {
  const { session, panel } = host;
  const labs = await host.catalogue();
  const lab = id === undefined ? await pickLab(labs, session, await host.learning.read()) : findLab(labs, id);
  if (!lab) return;
  if (!reviewIn(lab, at?.client)) await host.learning.change((all) => ({ ...all, lastLab: lab.id }));
  const choice = at ?? (await resumeLesson(host, lab));
  if (session.state.lab?.id !== lab.id) session.preselect(lab.id, choice);
  else if (session.state.phase !== 'running' || reviewIn(lab, session.state.client)) setSelection(host, choice);
  await showLab(host, lab);
  if (!session.live) panel.update(session.snapshot());
  await Promise.all([startServers(host, lab), makeRoomForLesson()]);
  if (!at && session.state.page === 'challenge') await host.resumeChallenge();
}

/** Starts a lab at the scene that explains a warning or a finding in the user's own program. */
export async function openLesson(host: Host, { lab, scene, client, heading }: Lesson): Promise<void> {
  const info = findLab(await host.catalogue(), lab);
  await startLab(host, lab, { scene, client: client ?? info.clients[0]?.id });
  // The user may have chosen another lab while the servers were starting.
  if (heading && host.session.state.lab?.id === lab) await host.viewer.showGuide(info, heading);
}

/** Opens a lab's guide. If the panel shows that lab, the guide opens at the panel's scene. */
export async function openGuide(host: Host, id?: string): Promise<void> {
  const replayed = host.panel.replayed?.view;
  // A run of the user's service has no clients to choose from, and no guide.
  const shown = replayed?.lab?.clients.length ? replayed : host.session.state;
  const lab = await resolveLab(host, id ?? shown.lab?.id);
  if (!lab) return;
  const scene = lab.id === shown.lab?.id ? lab.scenes.find((one) => one.id === shown.scene) : undefined;
  await host.viewer.showGuide(lab, scene && localize(scene.title));
}

export async function startServers({ starter, panel }: Host, lab: LabInfo): Promise<void> {
  // Starting servers would delay the lesson's first page. In a browser, starting a container even aborts its loading.
  await panel.page.loaded();
  await starter.open(lab);
}

export async function stopServers({ process }: Host): Promise<void> {
  if (!process.running) return;
  await withProgress(localize('Stopping the servers', '正在停止服务器'), vscode.ProgressLocation.Window, (options) =>
    process.request({ method: 'close' }, options),
  );
}

export async function resetLab(host: Host): Promise<void> {
  if (!host.session.live) return;
  if (host.session.open && host.starter.outdated) await startServers(host, currentLab(host));
  await withProgress(localize('Resetting the lab', '正在重置实验'), vscode.ProgressLocation.Window, (options) =>
    host.process.request({ method: 'reset' }, options),
  );
}

/** Selects the scene or client for the next run, and shows that client's code. A scene brings its lesson's client. */
export async function selectAndShow(host: Host, wanted: Omit<Choice, 'mine'>): Promise<void> {
  const { session, exercises, panel } = host;
  const current = session.state.lab;
  const step = current && !wanted.client && wanted.scene ? stepOfScene(host, current, wanted.scene) : undefined;
  const choice = current && step ? await enterStep(host, current, step) : wanted;
  const own = current && choice.client === mine ? { mine: (await exercises.ensure(current)).fsPath } : {};
  const entersExercise = choice.client === mine && session.state.client !== mine;
  setSelection(host, { ...choice, ...own });
  const { lab } = session.state;
  if (lab && choice.client) await showCode(host, lab, session.chosen);
  if (entersExercise) await host.viewer.closeLabCode();
  if (choice.client === mine) panel.page.show();
}

export function setSelection({ session, panel }: Host, choice: Choice): void {
  session.choose(choice);
  if (session.live) panel.choose(session.chosen);
  else panel.update(session.snapshot());
}

/**
 * Switches to a lab and selects the learner's code. Starts the lab's servers only if another lab is already open in the
 * lab process.
 */
export async function selectExercise(host: Host, lab: LabInfo): Promise<void> {
  await leaveReplay(host);
  if (host.session.state.lab?.id !== lab.id) {
    if (host.session.live) await host.starter.open(lab);
    else host.session.choose({ lab });
  }
  const isOpen = host.session.state.client === mine;
  await selectAndShow(host, { client: mine, ...(!isOpen && { scene: exerciseScene(host, lab) }) });
}

export async function nextScene(host: Host): Promise<void> {
  const { scenes, title } = currentLab(host);
  const next = scenes[scenes.findIndex(({ id }) => id === host.session.state.scene) + 1];
  if (next) await selectAndShow(host, { scene: next.id });
  else
    void vscode.window.showInformationMessage(
      localize(`This is the last scene in ${localize(title)}.`, `这已是 ${localize(title)} 的最后一个场景。`),
    );
  host.panel.page.show();
}

/** Shows a client's code with the panel beside it. */
export async function showLab(host: Host, lab: LabInfo, client = host.session.chosenIn(lab).client): Promise<void> {
  await leaveReplay(host);
  if (!host.session.open && host.session.state.lab?.id !== lab.id) host.session.choose({ lab });
  await showCode(host, lab, { ...host.session.chosenIn(lab), client });
  host.panel.page.show();
}

export async function openPanel(host: Host): Promise<void> {
  await selectLastLab(host);
  host.panel.page.show();
}

/** Sends the panel a new snapshot. */
export async function refreshPanel(host: Host): Promise<void> {
  await selectLastLab(host);
  // Do not leave the panel empty while the lab process is loading.
  if (!host.process.running || !host.session.live) host.panel.update(host.session.snapshot());
  if (host.process.running) await host.process.request({ method: 'snapshot' });
}

/** Ends a replay and shows the current lab again. Returns the replayed lab, scene and client. */
export async function leaveReplay(host: Host): Promise<Target> {
  const view = host.panel.replayed?.view;
  if (!view) return {};
  host.panel.endReplay();
  await refreshPanel(host);
  return { lab: view.lab?.id, scene: view.scene, client: view.client };
}

/** Ensures that a lab is selected. Defaults to the last window's selection, then to a lab that has been started. */
async function selectLastLab(host: Host): Promise<void> {
  const { catalogue, session, panel, workspaceState } = host;
  const { lab: shown, chosen, practice } = savedPlace(workspaceState);
  const labs = session.state.lab ? [] : await catalogue();
  // A review's code is selected only together with its page.
  const saved = !practice || panel.practice ? labs.find(({ id }) => id === shown) : undefined;
  const lab = saved ?? labs.find(({ id }) => id === session.visitedLabs.at(-1)) ?? labs[0];
  const choice = lab && ((saved && chosen && (await resumeAt(host, lab, chosen))) || (await resumeLesson(host, lab)));
  // A lab may have been opened while the catalog was loading.
  if (!lab || !choice || session.state.lab) return;
  session.preselect(lab.id, choice);
  session.choose({ lab });
}
