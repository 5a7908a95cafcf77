/** The command that accepts proposed invariants and guessed replies. */

import { resolve } from 'node:path';
import * as vscode from 'vscode';
import { acceptProposals, describeAcceptance } from '../../break-my-service/setup/service-file/accept.ts';
import { editJson } from '../../break-my-service/setup/service-file/edit.ts';
import { guessesOf, proposalsOf } from '../../break-my-service/setup/service-file/invariant-lists.ts';
import { type App, parseApp } from '../../break-my-service/setup/service-file/read.ts';
import { saveIfDirty } from '../editor/save-documents.ts';
import { localize } from '../ui/notifications.ts';
import { chooseServiceFile, type Target } from './service-files.ts';

/** Edits the document instead of the file, so that the user can undo the change. */
export async function acceptInvariants(target: Target): Promise<void> {
  const service = await chooseServiceFile(target);
  if (!service) return;
  const document = await vscode.workspace.openTextDocument(resolve(service.root, service.file));
  const parse = (json: string): App => parseApp(service.root, { file: service.file, json });
  const chosen =
    (target.scenario ?? target.name) === undefined ? await chooseProposals(parse(document.getText())) : [target];
  if (!chosen) return;
  let [json, count, replies] = [document.getText(), 0, 0];
  for (const only of chosen) {
    const accepted = acceptProposals(parse(json), only);
    json = editJson(json, accepted.edits);
    count += accepted.names.length;
    replies += accepted.replies.length;
  }
  if (count + replies > 0) {
    const edit = new vscode.WorkspaceEdit();
    edit.replace(document.uri, new vscode.Range(0, 0, document.lineCount, 0), json);
    if (!(await vscode.workspace.applyEdit(edit))) return;
    await saveIfDirty(document.uri);
  }
  void vscode.window.showInformationMessage(localize(describeAcceptance(count, replies)));
}

/** Resolves with undefined if the user chooses none. */
async function chooseProposals({ config }: App): Promise<Target[] | undefined> {
  const replies = guessesOf(config).map(({ label, route }) => {
    const description = localize('guessed reply', '猜测的响应');
    return { label, description, detail: route.body ?? JSON.stringify(route.json), picked: true, name: label };
  });
  const invariants = Object.entries(config.scenarios).flatMap(([scenario, fields]) =>
    proposalsOf(fields).map(({ kind, name }) => {
      const rule = fields.proposed?.[kind]?.[name];
      const detail = typeof rule === 'object' ? ('query' in rule ? rule.query : undefined) : rule;
      return { label: name, description: scenario, detail, picked: true, scenario, name };
    }),
  );
  const items = [...invariants, ...replies];
  if (items.length === 0) return [];
  const placeHolder = localize('Choose the invariants that your service must keep', '选择服务必须满足的不变量');
  const chosen = await vscode.window.showQuickPick(items, { canPickMany: true, placeHolder });
  return chosen?.length ? chosen : undefined;
}
