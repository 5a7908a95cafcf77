/** Suggests what the editor needs to offer completion in a new exercise project. */
import * as vscode from 'vscode';
import { environmentPython, type Project } from '../../common/platform/files/exercise-projects.ts';
import { exerciseLanguages, type ProjectLanguage } from '../../common/protocol/exercise-languages.ts';
import { selectPython } from '../settings/python-interpreter.ts';
import { offerCommand } from '../ui/notifications.ts';

const extensions: Readonly<Record<ProjectLanguage, string>> = {
  java: 'redhat.java',
  python: 'ms-python.python',
  go: 'golang.go',
};

/** The languages whose extension has been suggested in this window. */
const suggested = new Set<ProjectLanguage>();

/** Call after the project's dependencies have been installed. */
export async function adviseOnCompletion({ language, folder }: Project): Promise<void> {
  const id = extensions[language];
  if (!vscode.extensions.getExtension(id)) {
    if (suggested.has(language)) return;
    suggested.add(language);
    const message = vscode.l10n.t('For code completion, install the {0} extension.', exerciseLanguages[language].name);
    offerCommand(message, vscode.l10n.t('Show Extension'), 'workbench.extensions.search', `@id:${id}`);
  } else if (language === 'python') {
    // The selection applies to the whole workspace, so it is never changed without asking.
    const select = vscode.l10n.t('Select Environment');
    const message = vscode.l10n.t(
      'For code completion, use the virtual environment of this exercise in the workspace.',
    );
    if ((await vscode.window.showInformationMessage(message, select)) !== select) return;
    await selectPython(environmentPython(folder), vscode.Uri.file(folder));
  }
}
