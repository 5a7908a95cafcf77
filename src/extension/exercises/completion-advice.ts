/** Suggests what the editor needs to offer completion in a new exercise project. */
import * as vscode from 'vscode';
import { exerciseLanguages, type ProjectLanguage } from '../../common/protocol/exercise-languages.ts';
import { environmentPython, type Project } from '../../common/workspace/exercise-projects.ts';
import { selectPython } from '../settings/python-interpreter.ts';
import { localize, offerCommand } from '../ui/notifications.ts';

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
    const name = exerciseLanguages[language].name;
    const message = localize(
      `For code completion, install the ${name} extension.`,
      `如需代码补全，请安装 ${name} 扩展。`,
    );
    offerCommand(message, localize('Show Extension', '查看扩展'), 'workbench.extensions.search', `@id:${id}`);
  } else if (language === 'python') {
    // The selection applies to the whole workspace, so it is never changed without asking.
    const select = localize('Select Environment', '选择该环境');
    const message = localize(
      'For code completion, use the virtual environment of this exercise in the workspace.',
      '如需代码补全，请为此工作区选择练习的虚拟环境。',
    );
    if ((await vscode.window.showInformationMessage(message, select)) !== select) return;
    await selectPython(environmentPython(folder), vscode.Uri.file(folder));
  }
}
