/** Starts and stops the sandbox, and connects terminals, launch configurations and the clipboard to it. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { environment, type SandboxAccess, sandboxAccess } from '../../common/protocol/inspector/process-messages.ts';
import { redact, registerPasswordsIn } from '../../common/redaction/process-secrets.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { currentSettings, localFolders } from '../settings/current-settings.ts';
import { copySecret } from '../ui/clipboard.ts';
import { localize, withoutLinks } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import type { InspectorPanel } from './panel.ts';
import type { InspectorSession } from './session.ts';

type UrlFormat = 'url' | 'jdbcUrl';

export class SandboxActions {
  readonly session: InspectorSession;
  readonly panel: InspectorPanel;
  /** Set while the sandbox is starting or running. */
  #access: Promise<SandboxAccess> | undefined;

  constructor(session: InspectorSession, panel: InspectorPanel) {
    this.session = session;
    this.panel = panel;
    session.on('status', () => {
      if (session.status.phase === 'stopping') this.#access = undefined;
    });
  }

  /** Shows the Inspector, and starts the sandbox unless it is running. */
  async start(): Promise<void> {
    this.panel.page.show();
    await this.#started();
  }

  /** Stops the sandbox after the user agrees to discard its data. */
  async stop(): Promise<void> {
    if (!this.session.active || (this.session.live && !(await confirmStop()))) return;
    const title = localize('Stopping the sandbox', '正在停止沙箱');
    await withProgress(title, vscode.ProgressLocation.Window, () => this.session.stop());
  }

  /**
   * Returns the environment variables that a program needs to connect to the sandbox. Starts the sandbox if necessary.
   * @param configured the user's environment variables for the program. A null value unsets a variable.
   */
  async environment(configured: Readonly<Record<string, unknown>>): Promise<Record<string, string>> {
    if (!vscode.workspace.isTrusted) throw untrusted();
    await this.start();
    await this.panel.page.releaseFocus();
    const entries = Object.entries({ ...process.env, ...configured });
    const inherited = Object.fromEntries(
      entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
    );
    return v.parse(environment, await this.session.ask({ method: 'environment', inherited }));
  }

  async openTerminal(): Promise<void> {
    const platform = process.platform === 'win32' ? 'windows' : process.platform === 'darwin' ? 'osx' : 'linux';
    const env = await this.environment(vscode.workspace.getConfiguration('terminal.integrated.env').get(platform, {}));
    const names = Object.keys(env).filter((name) => /^(REDIS_URL|DATABASE_URL|ZOOKEEPER_HOSTS)$/.test(name));
    const message = text(
      `Programs started here can connect to the sandbox through ${names.join(', ')}.`,
      `在此终端启动的程序可通过 ${names.join('、')} 连接沙箱。`,
    );
    vscode.window
      .createTerminal({
        name: localize('Sandbox', '沙箱'),
        iconPath: new vscode.ThemeIcon('database'),
        message: localize(message),
        env,
        // Prevent VS Code from saving the passwords and restoring this terminal after the sandbox has stopped.
        isTransient: true,
      })
      .show();
  }

  /** Returns a server's URL, including its password. Starts the sandbox if necessary. */
  async url(server: string, format: UrlFormat = 'url'): Promise<string> {
    const url = (await this.#started()).connections.find((connection) => connection.server === server)?.[format];
    if (url) return url;
    throw new HumanError(
      'bad-setting',
      text(`The sandbox has no ${serverName(server)} server.`, `沙箱中没有 ${serverName(server)} 服务器。`),
      text(
        'Add it to the setting distributedLab.sandbox.servers, then stop and start the sandbox.',
        '请将它加入设置项 distributedLab.sandbox.servers，然后停止并重新启动沙箱。',
      ),
    );
  }

  /** Copies a server's URL to the clipboard. If no server is specified, prompts the user to choose a value to copy. */
  async copyUrl(server: string | undefined, format: UrlFormat = 'url'): Promise<void> {
    const value = server === undefined ? await this.#pickUrl() : await this.url(server, format);
    if (value !== undefined) await copySecret(value);
  }

  async #pickUrl(): Promise<string | undefined> {
    const { connections, variables } = await this.#started();
    const urls = connections.flatMap(({ server, url, jdbcUrl }) => [
      { label: `${serverName(server)} URL`, value: url },
      ...(jdbcUrl ? [{ label: `${serverName(server)} JDBC URL`, value: jdbcUrl }] : []),
    ]);
    const all = {
      label: localize('All environment variables', '全部环境变量'),
      description: localize('NAME=value lines for a .env file', 'NAME=value 格式，可用于 .env 文件'),
      value: Object.entries(variables)
        .map(([name, value]) => `${name}=${value}\n`)
        .join(''),
    };
    const placeHolder = localize('Choose what to copy. Passwords are included.', '选择要复制的内容（包含密码）');
    return (await vscode.window.showQuickPick([...urls, all], { placeHolder }))?.value;
  }

  #started(): Promise<SandboxAccess> {
    this.#access ??= this.#start();
    return this.#access;
  }

  async #start(): Promise<SandboxAccess> {
    this.panel.page.show();
    const title = localize('Starting the sandbox', '正在启动沙箱');
    const result = await withProgress(title, vscode.ProgressLocation.Notification, async (options) => {
      const settings = currentSettings();
      if (settings['runtime'] !== 'processes') await this.panel.page.loaded();
      return this.session.start({ method: 'sandbox', settings, workspace: localFolders()[0] }, options);
    });
    const access = v.parse(sandboxAccess, result);
    registerPasswordsIn(access.variables);
    if (access.notices.length > 0)
      void vscode.window.showWarningMessage(withoutLinks(access.notices.map(localize).map(redact).join(' ')));
    return access;
  }
}

async function confirmStop(): Promise<boolean> {
  const question = text('Stop the sandbox and discard its data?', '要停止沙箱并丢弃其中的数据吗？');
  const detail = text(
    'All keys, nodes and tables in the sandbox servers will be deleted, and connected programs will be disconnected.',
    '沙箱服务器中的所有键、节点和表都会被删除，已连接的程序会断开。',
  );
  const stop = localize('Stop Sandbox', '停止沙箱');
  return (
    (await vscode.window.showWarningMessage(localize(question), { modal: true, detail: localize(detail) }, stop)) ===
    stop
  );
}

function untrusted(): HumanError {
  return new HumanError(
    'untrusted-workspace',
    text('Programs cannot be started in an untrusted workspace.', '无法在不受信任的工作区中启动程序。'),
    text('Trust this workspace and try again.', '请先信任此工作区，然后重试。'),
  );
}
