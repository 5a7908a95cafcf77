/** Prompts for a request: a curl command from the clipboard or an input box, or a request in a `.http` file. */

import { dirname } from 'node:path';
import * as vscode from 'vscode';
import { isCurl, readCurl } from '../../break-my-service/setup/init/requests/curl.ts';
import { environmentNames, readHttpFile } from '../../break-my-service/setup/init/requests/http-file.ts';
import { importHttpRequest } from '../../break-my-service/setup/init/requests/http-request.ts';
import { type ImportedRequest, requestLabel } from '../../break-my-service/setup/init/requests/request.ts';
import { within } from '../../common/platform/timeouts.ts';
import { reportOf } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { pick } from '../actions/quick-picks.ts';
import { saveIfDirty } from '../editor/save-documents.ts';
import { errorSentences, localize, withoutLinks } from '../ui/notifications.ts';
import { findWorkspaceFiles } from './service-files.ts';

type Choice = Promise<ImportedRequest | undefined>;

const clipboardMs = 3000;
const title = text('Choose a request to send twice', '选择要发送两次的请求');

export const isHttpFile = ({ path }: vscode.Uri): boolean => /\.(?:http|rest)$/.test(path);

/** Resolves with undefined if the user cancels. */
export async function chooseRequest(): Choice {
  const [copied, files] = await Promise.all([readClipboard(), findWorkspaceFiles('**/*.{http,rest}')]);
  if (!isCurl(copied) && files.length === 0) return pasteCurl();
  const fromClipboard = {
    label: `$(clippy) ${localize('Use the curl command on the clipboard', '使用剪贴板中的 curl 命令')}`,
    description: preview(copied).message,
    value: async (): Choice => readCurl(copied),
  };
  const items = [
    ...(isCurl(copied) ? [fromClipboard] : []),
    { label: `$(terminal) ${localize('Paste a curl command…', '粘贴 curl 命令…')}`, value: pasteCurl },
    ...files.map((uri) => ({
      label: `$(file) ${vscode.workspace.asRelativePath(uri)}`,
      value: () => chooseHttpRequest(uri),
    })),
  ];
  return (await pick(items, localize(title)))?.();
}

/** Lists the request at the cursor first. */
export async function chooseHttpRequest(uri: vscode.Uri): Choice {
  await saveIfDirty(uri);
  const file = await readHttpFile(
    vscode.workspace.getWorkspaceFolder(uri)?.uri.fsPath ?? dirname(uri.fsPath),
    uri.fsPath,
  );
  const editor = vscode.window.activeTextEditor;
  const cursor = editor?.document.uri.path === uri.path ? editor.selection.active.line + 1 : 0;
  const current = file.requests.findLast(({ line }) => line <= cursor);
  const items = file.requests
    .toSorted((a, b) => Number(b === current) - Number(a === current))
    .map((value) => ({ label: value.label, description: value.name, value }));
  const entry = items.length > 1 ? await pick(items, localize(title)) : file.requests[0];
  if (!entry) return undefined;
  const environments = environmentNames(file).map((value) => ({ label: value, value }));
  if (environments.length < 2 || !entry.source.includes('{{')) return importHttpRequest(file, entry);
  const environment = await pick(
    environments,
    localize('Choose an environment for the variables', '选择变量所用的环境'),
  );
  return environment === undefined ? undefined : importHttpRequest(file, entry, environment);
}

async function pasteCurl(): Choice {
  const typed = await vscode.window.showInputBox({
    title: localize('Paste a curl command', '粘贴 curl 命令'),
    prompt: localize(
      'Copy a request as cURL in your browser or API client. The command is not run, and its host is not contacted.',
      '请在浏览器或 API 工具中把请求复制为 cURL。不会运行这条命令，也不会访问其中的主机。',
    ),
    placeHolder: "curl http://localhost:8080/orders -d 'item=1'",
    ignoreFocusOut: true,
    validateInput: (value) => (value.trim() ? preview(value) : undefined),
  });
  if (!typed?.trim()) return undefined;
  // An input box drops line breaks, which may be part of the body.
  const copied = await readClipboard();
  return readCurl(copied.replace(/\s/g, '') === typed.replace(/\s/g, '') ? copied : typed);
}

/** A browser may deny access to the clipboard, or wait for the user's permission. */
function readClipboard(): Promise<string> {
  return within(clipboardMs, Promise.resolve(vscode.env.clipboard.readText())).catch(() => '');
}

function preview(command: string): vscode.InputBoxValidationMessage {
  const { Info, Error: Invalid } = vscode.InputBoxValidationSeverity;
  try {
    return { message: withoutLinks(requestLabel(readCurl(command).request.send)), severity: Info };
  } catch (error) {
    return { message: errorSentences(reportOf(error)), severity: Invalid };
  }
}
