import * as vscode from 'vscode';
import { within } from '../../common/platform/timeouts.ts';
import { trustedFolder } from './current-settings.ts';

/** The part of the Python extension's API that is used here. See the npm package `@vscode/python-extension`. */
interface PythonApi {
  readonly environments: {
    getActiveEnvironmentPath(resource?: vscode.Uri): { readonly path: string };
    updateActiveEnvironmentPath(path: string, resource?: vscode.Uri): Promise<void>;
  };
}

/**
 * The timeout for activating the Python extension, in milliseconds. If activation times out, the extension is not used.
 */
const activationTimeout = 15_000;

/** Returns the selected interpreter and the workspace folder, which are used to locate Python. */
export async function editorPython(file?: vscode.Uri): Promise<Record<'selected' | 'workspace', string | undefined>> {
  return { selected: await selectedPython(file), workspace: trustedFolder(file) };
}

/** Selects an interpreter in the Python extension, for the workspace folder that contains `resource`. */
export async function selectPython(interpreter: string, resource: vscode.Uri): Promise<void> {
  const api = await pythonExtension()?.activate();
  await api?.environments.updateActiveEnvironmentPath(interpreter, resource);
}

const pythonExtension = (): vscode.Extension<PythonApi> | undefined =>
  vscode.extensions.getExtension('ms-python.python');

/**
 * Returns the interpreter that the Python extension has selected for a file. Returns undefined if the workspace is
 * untrusted, because a workspace can control which interpreter is selected.
 */
async function selectedPython(file?: vscode.Uri): Promise<string | undefined> {
  const extension = pythonExtension();
  if (!extension || !vscode.workspace.isTrusted) return undefined;
  try {
    const api = await within(activationTimeout, Promise.resolve(extension.activate()));
    return api?.environments.getActiveEnvironmentPath(file).path;
  } catch {
    // Fall back to the other ways of finding Python.
    return undefined;
  }
}
