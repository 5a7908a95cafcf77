/**
 * Runs one failing and one passing scene of each lab in VS Code, and saves a screenshot and a history of each run. Run
 * `npm run package` first. The window is 1400×900, and `runs.tsv` lists the runs.
 *
 * The screenshots test whether the panel explains a run by itself. Each reader sees at most six, all from different labs,
 * and says what happened and why. A separate grader compares the answers with the raw events, not with the summary.
 *
 * Usage: node scripts/generate/reader-screenshots.ts <folder> <seed> [lab…]
 */
import { createHash } from 'node:crypto';
import { appendFile, mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab } from '../../src/course/lab.ts';
import { labs } from '../../src/labs/index.ts';
import { CodeServer } from '../../test/support/editor/code-server.ts';
import { PanelPage } from '../../test/support/editor/panel-page.ts';
import { launchChromium, Window } from '../../test/support/editor/vscode.ts';

const [folder = 'out/reader', seed = '0', ...only] = process.argv.slice(2);
/** The time limit for starting a lab's servers or running a scene, in milliseconds. */
const timeout = 180_000;

/** The hash selects a run and names its screenshot, so that a file name reveals nothing to the reader. */
function hashOf(name: string): string {
  return createHash('sha256').update(`${seed} ${name}`).digest('hex').slice(0, 8);
}

async function capture(window: Window, lab: Lab, outcome: 'holds' | 'violated'): Promise<void> {
  const [chosen] = lab.scenes
    .flatMap((scene, index) =>
      lab.clients
        .filter(({ id }) => scene.expect[id] === outcome)
        .map(({ id, title }) => ({ index, client: title.en, name: `${lab.id}/${id}/${scene.id}` })),
    )
    .sort((a, b) => hashOf(a.name).localeCompare(hashOf(b.name)));
  if (!chosen) throw new Error(`${lab.id} has no scene with the outcome '${outcome}'.`);
  const [controls, panel] = [new PanelPage(window), await window.panel()];
  const runButton = panel.locator('vscode-button.run:not(.stop, [disabled])');
  await controls.scene(chosen.index + 1);
  await controls.choose(chosen.client);
  await controls.chosenClient(chosen.client);
  await controls.run();
  const actual = await panel.locator('.verdict .sign').getAttribute('aria-label', { timeout });
  await runButton.waitFor({ timeout });
  // Allow the editor to reveal the selected line and the time axis to settle.
  await window.page.waitForTimeout(1000);
  const file = `${hashOf(chosen.name)}.png`;
  await window.page.screenshot({ path: join(folder, 'screenshots', file) });
  await appendFile(join(folder, 'runs.tsv'), `${file}\t${chosen.name}\t${actual}\n`);
}

await mkdir(folder, { recursive: true });
await using server = await CodeServer.start({
  settings: { 'distributedLab.historyFolder': resolve(folder, 'histories') },
});
await using browser = await launchChromium();
const window = await Window.open(browser, server.url, { width: 1400, height: 900 });
await window.ready();
for (const lab of labs.filter(({ id }) => only.length === 0 || only.includes(id))) {
  const { title } = await describeLab(lab);
  await window.command('Distributed Lab: Start a Lab…', title.en);
  await (await window.panel()).locator('.head').getByText(title.en).waitFor({ timeout });
  await capture(window, lab, 'violated');
  await capture(window, lab, 'holds');
}
