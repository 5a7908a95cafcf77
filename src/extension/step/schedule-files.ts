/** Save Schedule and Open Schedule. */
import { basename } from 'node:path';
import * as vscode from 'vscode';
import { scheduleOf, scheduleSuffix } from '../../common/protocol/step/schedule.ts';
import { text } from '../../common/text/text.ts';
import { readSchedule, writeSchedule } from '../../course/sharing/schedule-file.ts';
import type { Host } from '../actions/host.ts';
import { saveIfDirty } from '../editor/save-documents.ts';
import { findLab } from '../labs/catalogue.ts';
import { localize, withoutLinks } from '../ui/notifications.ts';
import { askWhereToSave } from '../ui/save-page-dialogs.ts';
import { noPosition } from './step-errors.ts';
import { stepMode } from './step-mode.ts';

const fileType = text('Schedules', '调度');

/** @throws HumanError 'no-schedule' or 'schedule-unwritable' */
export async function saveSchedule(host: Host): Promise<void> {
  await stepMode(host).settled();
  const { state, position } = host.session;
  if (!state.lab || !position) throw noPosition();
  const file = await askWhereToSave(
    localize(text('Save the schedule', '保存调度')),
    `${state.lab.id}-${position.challenge.id}${scheduleSuffix}`,
    { [localize(fileType)]: ['json'] },
  );
  if (!file) return;
  await writeSchedule(file.fsPath, scheduleOf(state.lab.id, position));
  const name = withoutLinks(basename(file.fsPath));
  const saved = text(`Saved ${name}. To replay it, run Open Schedule.`, `已保存 ${name}。运行“打开调度”即可重放。`);
  void vscode.window.showInformationMessage(localize(saved));
}

/**
 * Plays the schedule in the active editor, or prompts for a schedule or a shared page.
 * @throws HumanError if the file is not a schedule, or names an unknown lab, challenge or client.
 */
export async function openSchedule(host: Host): Promise<void> {
  const file = await chooseSchedule();
  if (!file) return;
  await saveIfDirty(file);
  const schedule = await readSchedule(file.fsPath);
  await stepMode(host).open(findLab(await host.catalogue(), schedule.lab), { ...schedule, origin: 'file' });
}

async function chooseSchedule(): Promise<vscode.Uri | undefined> {
  const active = vscode.window.activeTextEditor?.document.uri;
  if (active?.scheme === 'file' && active.path.endsWith(scheduleSuffix)) return active;
  const chosen = await vscode.window.showOpenDialog({
    title: localize(text('Open a schedule', '打开调度')),
    filters: { [localize(fileType)]: ['json', 'html', 'htm'], [localize('All files', '所有文件')]: ['*'] },
  });
  return chosen?.[0];
}
