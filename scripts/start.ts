/** The main part of `npm start`, which runs after the npm dependencies are installed. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { checkLocale } from '../src/cli/arguments/locale.ts';
import { cacheFolder } from '../src/common/platform/files/cache-folder.ts';
import { errorMessage } from '../src/common/text/errors.ts';
import { text } from '../src/common/text/text.ts';
import { install, mayInstall, unlockSudo } from './setup/apt.ts';
import { installChinese } from './setup/chinese-language-pack.ts';
import { end, endOnSignals, interrupted } from './setup/cleanup-on-exit.ts';
import { installCodeServer, installExtension, serve, setLocale } from './setup/code-server.ts';
import { provideConsul } from './setup/consul.ts';
import { findDesktop, hasScreen, openInDesktop } from './setup/desktop-vscode.ts';
import { locale, localize } from './setup/language.ts';
import { printMessage, step } from './setup/progress.ts';
import { vsixFile } from './setup/project-paths.ts';
import { sampleWorkspace } from './setup/sample-workspace.ts';
import { type InstalledRuntimes, installedRuntimes, packagesOf } from './setup/servers.ts';
import { provideExtension } from './setup/vsix.ts';

const next = text(
  'In VS Code, click the Distributed Lab icon in the Activity Bar and choose "Start here".',
  '在 VS Code 中点击活动栏的 Distributed Lab 图标，选择“从这里开始”（英文界面里是 Start here）。',
);

const noDesktop = text(
  'VS Code was not found, so VS Code for the browser will be used. To use your own, add its `code` command to the PATH.',
  '没有找到 VS Code，将使用浏览器版 VS Code。要使用自己的 VS Code，请把它的 `code` 命令加入 PATH。',
);

/**
 * Ensures that the labs can use either a container engine or local servers. If neither is available, this function
 * installs local servers, which take less space than a container engine.
 */
async function provideRuntime(): Promise<void> {
  const found = await installedRuntimes();
  if (found.containers) return;
  if (found.missing.length > 0) await provideServers(found);
  // Not fatal: the labs that need Consul report that it is missing.
  await provideConsul().catch(reportAndContinue);
}

function reportAndContinue(error: unknown): void {
  interrupted.throwIfAborted();
  printMessage(errorMessage(error));
}

async function provideServers(found: InstalledRuntimes): Promise<void> {
  if (await mayInstall()) {
    const title = text('Installing servers for the labs', '安装实验所需的服务器');
    try {
      await unlockSudo();
      return await step(title, (detail) => install(packagesOf(found), detail));
    } catch (error) {
      // Not fatal: VS Code and some of the labs still work.
      reportAndContinue(error);
    }
  }
  const why = text(
    'No container engine is available, and the following servers are missing. To run every lab, install Docker, Podman or these servers:',
    '没有找到容器引擎，并且缺少以下服务器。请安装它们（或者 Docker、Podman），才能运行全部实验：',
  );
  printMessage(
    [localize(why), ...found.missing.map((finding) => `  ${localize(finding.text)}  ${finding.fix ?? ''}`)].join('\n'),
  );
}

/** Opens the user's own VS Code. Returns false if it cannot run the extension. */
async function openDesktop(code: string, workspace: string): Promise<boolean> {
  const title = text('Opening VS Code', '打开 VS Code');
  try {
    await step(title, () => openInDesktop(code, vsixFile, workspace));
  } catch (error) {
    interrupted.throwIfAborted();
    console.log(errorMessage(error));
    console.log(
      localize(
        text(
          'Could not install the extension in your VS Code. Starting VS Code for the browser instead.',
          '无法在你的 VS Code 中安装本扩展，改用浏览器版 VS Code。',
        ),
      ),
    );
    return false;
  }
  console.log(
    `\n${localize(text(`Opened ${workspace} in VS Code.`, `已在 VS Code 中打开文件夹 ${workspace}。`))}\n${localize(next)}`,
  );
  return true;
}

async function openInBrowser(workspace: string, id: string): Promise<void> {
  const home = join(cacheFolder(), 'vscode');
  const password = randomBytes(12).toString('base64url');
  const served = await step(text('Starting VS Code for the browser', '启动浏览器版 VS Code'), async () => {
    await installExtension(vsixFile, id, home);
    await setLocale(home);
    return serve(workspace, home, password);
  });
  console.log(`
  ${localize(text('Open    ', '地址'))}  ${served.url}
  ${localize(text('Password', '密码'))}  ${password}

  ${localize(next)}
  ${localize(text('Press Ctrl+C in this terminal to stop VS Code and all labs.', '在此终端按 Ctrl+C 可停止 VS Code 和所有实验。'))}
`);
  await served.ended;
  interrupted.throwIfAborted();
  throw new Error('code-server exited unexpectedly. Run npm start to restart it.');
}

/** Installs VS Code for the browser and, if possible, its Chinese language pack. */
async function provideBrowserVsCode(): Promise<void> {
  await Promise.all([installCodeServer(), installChinese().catch(reportAndContinue)]);
}

async function start(): Promise<void> {
  checkLocale(locale);
  const desktop = hasScreen() ? await findDesktop() : undefined;
  if (hasScreen() && !desktop) printMessage(localize(noDesktop));
  const [id] = await Promise.all([provideExtension(), provideRuntime(), desktop ? undefined : provideBrowserVsCode()]);
  const workspace = sampleWorkspace();
  if (desktop && (await openDesktop(desktop, workspace))) return;
  await provideBrowserVsCode();
  await openInBrowser(workspace, id);
}

endOnSignals();
try {
  await start();
  await end(0);
} catch (error) {
  if (!interrupted.aborted) console.error(errorMessage(error));
  await end(1);
}
