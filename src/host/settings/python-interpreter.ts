import * as vscode from 'vscode';
import { trustedFolder } from './current-settings.ts';

/** The part of the Python extension's API that is used here. See the npm package `@vscode/python-extension`. */
interface PythonApi {
  readonly environments: { getActiveEnvironmentPath(resource?: vscode.Uri): { readonly path: string } };
}

/** A Python extension that takes longer to activate is treated as absent, ms. */
const activationTimeout = 15_000;

/** What the editor contributes to the choice of a Python interpreter. */
export async function editorPython(file?: vscode.Uri): Promise<Record<'selected' | 'workspace', string | undefined>> {
  return { selected: await selectedPython(file), workspace: trustedFolder(file) };
}

/** The interpreter that the Python extension has selected for a file. Undefined in an untrusted workspace, which could choose it. */
async function selectedPython(file?: vscode.Uri): Promise<string | undefined> {
  const extension = vscode.extensions.getExtension<PythonApi>('ms-python.python');
  if (!extension || !vscode.workspace.isTrusted) return undefined;
  const timeout = Promise.withResolvers<undefined>();
  const timer = setTimeout(() => timeout.resolve(undefined), activationTimeout);
  try {
    const api = await Promise.race([extension.activate(), timeout.promise]);
    return api?.environments.getActiveEnvironmentPath(file).path;
  } catch {
    // The other ways to find Python still apply.
    return undefined;
  } finally {
    clearTimeout(timer);
  }
}
