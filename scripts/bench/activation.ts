/**
 * Measures the extension's activation time in a real VS Code. The extension host reports this time, which covers
 * loading the code and running `activate`. All extensions share one thread, so a measurement during startup would
 * mostly reflect other extensions. The benchmark therefore waits for startup to finish before it clicks the flask icon.
 * Run `npm run package` first.
 * Usage: npm run bench:activation [-- <times>]
 */
import { CodeServer } from '../../test/support/editor/code-server.ts';
import { launchChromium, Window } from '../../test/support/editor/vscode.ts';
import { median } from './statistics.ts';

/** A page script that measures the time from the next click until the sidebar lists a lab other than the first. */
const timeUntilRows = `addEventListener('pointerdown', () => {
  const clicked = performance.now();
  const sidebar = document.querySelector('.part.sidebar');
  new MutationObserver(() => {
    if (sidebar.textContent.includes('Fencing tokens')) window.untilRows ??= Math.round(performance.now() - clicked);
  }).observe(sidebar, { childList: true, subtree: true });
}, { capture: true, once: true })`;

const times = Number(process.argv[2] ?? 5);
await using server = await CodeServer.start();
await using browser = await launchChromium();
const shown: number[] = [];
const measured: number[] = [];
for (let i = 0; i < times; i++) {
  // The list of running extensions renders only its visible rows, so the window must be tall enough to show every
  // row.
  const window = await Window.open(browser, server.url, { height: 2400 });
  await window.ready();
  const row = (name: string) =>
    window.page.locator('.runtime-extensions-editor .monaco-list-row').filter({ hasText: name }).first();
  await window.command('Developer: Show Running Extensions');
  // This is the last extension to activate automatically, on 'onStartupFinished'.
  await row('Merge Conflict').locator('.activation-time').waitFor();
  await window.page.keyboard.press('Escape');
  await window.page.evaluate(timeUntilRows);
  await window.openView();
  const rows = await window.until<number>('window.untilRows');
  shown.push(rows);
  await window.command('Developer: Show Running Extensions');
  const text = await row('Distributed Lab').locator('.activation-time').textContent();
  const ms = Number(/(\d+)ms/.exec(text ?? '')?.[1] ?? Number.NaN);
  measured.push(ms);
  console.log(`${i + 1}: ${ms} ms, rows after ${rows} ms`);
  await window.close();
}
console.log(`activation: median ${median(measured)} ms, max ${Math.max(...measured)} ms (n = ${times})`);
console.log(`click to rows in the Home view: median ${median(shown)} ms, max ${Math.max(...shown)} ms`);
