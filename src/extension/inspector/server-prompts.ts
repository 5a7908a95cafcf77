/**
 * Input prompts used by the "Inspect a Server" and "Forget a Server" commands. Each prompt resolves with undefined if
 * the user cancels.
 */
import * as vscode from 'vscode';
import { addressLines, discoveryText } from '../../common/inspector/discovery-text.ts';
import { parseServerUrl } from '../../common/inspector/server-url.ts';
import type { Discovery } from '../../common/protocol/inspector/records.ts';
import { reportOf } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { errorSentences, localize, withoutLinks } from '../ui/notifications.ts';
import type { SavedServers } from './saved-servers.ts';

const title = text('Inspect a Server (read-only)', '检查服务器（只读）');

/** @param draft the URL of the last failed attempt, so that the user can correct it */
export async function askForServer(saved: SavedServers, draft: string): Promise<string | undefined> {
  if (saved.list().length === 0) return askForUrl(draft);
  const enter = { label: localize('Enter a server URL…', '输入服务器 URL…'), alwaysShow: true };
  const forget = { label: localize('Forget a server…', '移除已保存的服务器…') };
  const picker = vscode.window.createQuickPick();
  picker.title = localize(title);
  picker.placeholder = localize('Choose a saved server or type a URL', '选择已保存的服务器，或输入 URL');
  picker.ignoreFocusOut = true;
  picker.items = [...saved.list().map((label) => ({ label })), enter, forget];
  const picked = await new Promise<vscode.QuickPickItem | undefined>((resolve) => {
    picker.onDidAccept(() => resolve(picker.selectedItems[0]));
    picker.onDidHide(() => resolve(undefined));
    picker.show();
  });
  const typed = picker.value.includes(':') ? picker.value : '';
  try {
    if (picked === enter) return typed && !urlProblem(typed) ? typed : await askForUrl(typed || draft);
    if (picked !== forget) return picked?.label;
    await forgetServer(saved);
    return undefined;
  } finally {
    picker.dispose();
  }
}

function askForUrl(value: string): Thenable<string | undefined> {
  const prompt = text(
    'Enter a Redis, Postgres, MySQL, MariaDB or ZooKeeper URL. You will be asked for the password if one is needed.',
    '请输入 Redis、Postgres、MySQL、MariaDB 或 ZooKeeper 的 URL。如需密码，下一步会提示输入。',
  );
  return vscode.window.showInputBox({
    title: localize(title),
    prompt: localize(prompt),
    placeHolder: 'redis://localhost:6379, mysql://user@localhost:3306, postgresql://user@localhost/db',
    value,
    ignoreFocusOut: true,
    validateInput: urlProblem,
  });
}

function urlProblem(url: string): string | undefined {
  try {
    parseServerUrl(url);
    return undefined;
  } catch (error) {
    return errorSentences(reportOf(error));
  }
}

/** @param rejection why the server refused the previous password */
export function askForPassword(server: string, rejection: Text | undefined): Thenable<string | undefined> {
  const storage = text("The password is kept in VS Code's secret storage.", '密码保存在 VS Code 的机密存储中。');
  return vscode.window.showInputBox({
    title: localize(`Password for ${server}`, `${server} 的密码`),
    prompt: withoutLinks(localize(rejection ?? storage)),
    password: true,
    ignoreFocusOut: true,
  });
}

/** Resolves with true if the user allows the Inspector to contact every listed node. */
export async function askToFollow(address: string, discovery: Discovery): Promise<boolean> {
  const question = text(`Inspect the primaries found through ${address}?`, `要检查通过 ${address} 发现的主节点吗？`);
  const terms = text(
    'The Inspector will send your credentials to these addresses, with the same TLS settings. It only reads, follows a failover, and asks again before it contacts any other address.',
    '检查器会使用相同的 TLS 设置，把你的凭据发送到这些地址。它只读取数据，会跟随故障转移，连接其他地址前会再次询问。',
  );
  const paragraphs = [[discoveryText(discovery)], addressLines(discovery), [terms]];
  const detail = paragraphs.map((lines) => lines.map(localize).join('\n')).join('\n\n');
  const accept = { title: localize('Inspect Primaries', '检查主节点') };
  const decline = { title: localize('Not Now', '暂不'), isCloseAffordance: true };
  return (
    (await vscode.window.showInformationMessage(localize(question), { modal: true, detail }, accept, decline)) ===
    accept
  );
}

export async function forgetServer(saved: SavedServers): Promise<void> {
  if (saved.list().length === 0) {
    void vscode.window.showInformationMessage(localize('There are no saved servers.', '没有已保存的服务器。'));
    return;
  }
  const placeHolder = localize(
    'Choose a server to forget. Its saved password will also be removed.',
    '选择要移除的服务器（密码会一并删除）',
  );
  const url = await vscode.window.showQuickPick(saved.list(), { placeHolder, ignoreFocusOut: true });
  if (url === undefined) return;
  await saved.forget(url);
  vscode.window.setStatusBarMessage(localize('Removed the server and its password', '已移除该服务器及其密码'), 5_000);
}
