/** Saves unsaved changes before a run, so that the files on disk match the editor. */
import * as vscode from 'vscode';
import { within } from '../../common/platform/timeouts.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';

/** How long to wait for a save that was already in progress. VS Code does not distinguish it from a failed save. */
const pendingSaveMs = 15_000;

/** @throws HumanError 'unsaved-file' */
export async function saveIfDirty(file: vscode.Uri): Promise<void> {
  const open = vscode.workspace.textDocuments.find(({ uri }) => uri.toString() === file.toString());
  if (open?.isDirty) await save(open);
}

/** @throws HumanError 'unsaved-file' */
export async function saveAllFiles(): Promise<void> {
  await Promise.all(
    vscode.workspace.textDocuments.filter(({ uri, isDirty }) => isDirty && uri.scheme === 'file').map(save),
  );
}

async function save(document: vscode.TextDocument): Promise<void> {
  const { promise: saved, resolve } = Promise.withResolvers<void>();
  const subscription = vscode.workspace.onDidSaveTextDocument((one) => one === document && resolve());
  try {
    // VS Code ignores the request while another save is running formatters. The Test Explorer starts such a save with
    // every run.
    if (!(await document.save()) && document.isDirty) await within(pendingSaveMs, saved, () => unsavedFile(document));
  } finally {
    subscription.dispose();
  }
}

function unsavedFile({ uri }: vscode.TextDocument): HumanError {
  const name = vscode.workspace.asRelativePath(uri);
  return new HumanError(
    'unsaved-file',
    text(`${name} has changes that were not saved.`, `${name} 的修改未能保存。`),
    text('Save or revert the file, then try again.', '请保存或还原该文件，然后重试。'),
  );
}
