/** Registers the labs with the Test Explorer. The code that lists and runs them is loaded on demand. */
import * as vscode from 'vscode';
import type { Host } from '../actions/host.ts';
import { localize } from '../ui/notifications.ts';
import type { SceneTests } from './scene-tests.ts';

/** @param changed fires when labs may have been added, removed or changed */
export function registerTests(host: Host, changed: vscode.Event<void>): vscode.Disposable {
  const controller = vscode.tests.createTestController('distributedLab', 'Distributed Lab');
  let loaded: Promise<SceneTests> | undefined;
  const tests = (): Promise<SceneTests> =>
    (loaded ??= import('./scene-tests.ts').then(({ SceneTests }) => new SceneTests(controller, host)));
  controller.resolveHandler = async (item) => {
    if (!item) await (await tests()).resolve();
  };
  controller.refreshHandler = async () => (await tests()).resolve();
  const { Run, Debug } = vscode.TestRunProfileKind;
  controller.createRunProfile(
    localize('Run on my code', '用我的代码运行'),
    Run,
    async (request, token) => (await tests()).run(request, token, 'run'),
    true,
    undefined,
    true,
  );
  controller.createRunProfile(
    localize('Debug my code', '调试我的代码'),
    Debug,
    async (request, token) => (await tests()).run(request, token, 'debug'),
    true,
  );
  const opened = vscode.window.onDidChangeVisibleTextEditors(async (editors) => {
    for (const { document } of editors) await (await loaded)?.opened(document.uri);
  });
  const renewed = changed(async () => (await loaded)?.resolve());
  return vscode.Disposable.from(controller, opened, renewed);
}
