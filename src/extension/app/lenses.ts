/** The actions above the scenarios and the proposals of a service file. */
import * as vscode from 'vscode';
import { guessesOf, proposalsOf } from '../../break-my-service/setup/service-file/invariant-lists.ts';
import { type App, parseApp } from '../../break-my-service/setup/service-file/read.ts';
import { type JsonPath, offsetOf } from '../../common/history/json-position.ts';
import { maxBytes } from '../../common/platform/files/size-limits.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type AppCommand, appCommands } from '../manifest-ids.ts';
import { onLanguageChange } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { serviceFileGlobs } from './file-names.ts';
import { recordTitle, type Target } from './service-files.ts';

export function registerLenses(): vscode.Disposable {
  return vscode.languages.registerCodeLensProvider(
    serviceFileGlobs.map((pattern) => ({ scheme: 'file', pattern })),
    { onDidChangeCodeLenses: (listener) => onLanguageChange(() => listener()), provideCodeLenses: lensesOf },
  );
}

function validApp(json: string): App | undefined {
  try {
    return json.length > maxBytes.lab ? undefined : parseApp('', { file: '', json });
  } catch {
    return undefined;
  }
}

function lensesOf(document: vscode.TextDocument): vscode.CodeLens[] {
  const app = validApp(document.getText());
  if (!app) return [];
  const lenses: vscode.CodeLens[] = [];
  const add = (path: JsonPath, title: Text, command: AppCommand, target: Target = {}): void => {
    const { range } = document.lineAt(document.positionAt(offsetOf(app.json, path)));
    const argument = { ...target, path: document.uri.fsPath };
    lenses.push(
      new vscode.CodeLens(range, { title: localize(title), command: appCommands[command], arguments: [argument] }),
    );
  };
  for (const { path, label } of guessesOf(app.config))
    add(path, text('Accept this guessed reply', '接受这个猜测的响应'), 'acceptInvariants', { name: label });
  add(['scenarios'], recordTitle, 'recordService');
  add(['scenarios'], text('Add a request from curl or .http', '从 curl 或 .http 添加请求'), 'addServiceRequest');
  for (const [scenario, fields] of Object.entries(app.config.scenarios)) {
    const at = ['scenarios', scenario];
    add(at, text('Run scenario', '运行场景'), 'breakMyService', { scenario });
    const proposals = proposalsOf(fields);
    if (proposals.length > 1)
      add([...at, 'proposed'], text('Accept all', '全部接受'), 'acceptInvariants', { scenario });
    for (const { kind, name } of proposals)
      add([...at, 'proposed', kind, name], text(`Accept "${name}"`, `接受“${name}”`), 'acceptInvariants', {
        scenario,
        name,
      });
  }
  return lenses;
}
