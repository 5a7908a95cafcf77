/**
 * How long the extension takes to activate, by the extension host's own measure, in a real VS Code: loading its code and
 * running `activate`. It is activated once the host has settled, as by a person who clicks on the flask; at start-up all
 * extensions share one thread and the figure says more of the others. Needs the packaged extension (`npm run package`).
 * usage: npm run bench:activation [-- <times>]
 */
import { CodeServer } from '../../test/support/code-server.ts';
import { launchChromium, Window } from '../../test/support/vscode.ts';
import { median } from './statistics.ts';

const times = Number(process.argv[2] ?? 5);
const server = await CodeServer.start();
const browser = await launchChromium();
try {
  const measured: number[] = [];
  for (let i = 0; i < times; i++) {
    // High enough for the whole list: rows out of sight are not there.
    const window = await Window.open(browser, server.url, { height: 2400 });
    await window.ready();
    const row = (name: string) =>
      window.page.locator('.runtime-extensions-editor .monaco-list-row').filter({ hasText: name }).first();
    await window.command('Developer: Show Running Extensions');
    // The last to be activated by itself, on 'onStartupFinished'.
    await row('Merge Conflict').locator('.activation-time').waitFor();
    await window.page.keyboard.press('Escape');
    await window.openView();
    await window.treeRow('Redis lock').waitFor();
    await window.command('Developer: Show Running Extensions');
    const text = await row('Distributed Lab').locator('.activation-time').textContent();
    const ms = Number(/(\d+)ms/.exec(text ?? '')?.[1] ?? Number.NaN);
    measured.push(ms);
    console.log(`${i + 1}: ${ms} ms`);
    await window.close();
  }
  console.log(`activation: median ${median(measured)} ms, worst ${Math.max(...measured)} ms of ${times}`);
} finally {
  await browser.close();
  await server.close();
}
