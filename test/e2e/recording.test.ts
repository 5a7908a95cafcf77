import assert from 'node:assert/strict';
import { copyFile, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../../scripts/setup/project-paths.ts';
import { open, theServer } from '../support/editor/editor.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { recordSample, useShop } from './recorded-shop.ts';

// The tests share a window and run in order.
describe('Record and Test My Service', function () {
  this.timeout(300_000);
  let window: Window;
  let folder: string;

  after(() => window?.close());

  it('records the sample, counts its requests, and reports its races', async () => {
    folder = (await theServer()).folder('recording');
    window = await open(folder, {});
    let recording = await recordSample(window, folder);
    await useShop(window, recording, 'ann');
    await recording.getByText('as a second user').waitFor();
    await window.screenshot('recording');
    await window.tab('Inspector (recording)').click({ button: 'middle' });
    await window.status(/Recording: /).click();
    recording = await window.frameWith('3 write endpoints, 1 user');
    await useShop(window, recording, 'bob');
    await recording.getByText('3 write endpoints, 2 users').waitFor();
    await recording.getByText('Finish and test', { exact: true }).click();

    await window.tab('Distributed Lab').waitFor({ timeout: 120_000 });
    const panel = await window.panel();
    await panel.locator('.finding', { hasText: 'buggy.mjs' }).first().waitFor({ timeout: 120_000 });
    await window.screenshot('recording-report');
    await panel.locator('.finding button').first().press('Enter');
    await panel.locator('.back-to-report').waitFor();
    await window.message('Record and Test My Service').getByRole('button', { name: 'Cancel' }).click();
    await window.message(/3 endpoints: /).waitFor({ timeout: 60_000 });
    await window.screenshot('recording-run');
    await panel.getByText('Back to the report').click();
    await panel.locator('.endpoints tr').nth(2).waitFor();
    assert.deepEqual(window.violations, []);
  });

  itInFullSuite('keeps the report after a reload, and opens any scenario from it', async () => {
    const totals = await (await window.panel()).locator('.service-report h2').innerText();
    await window.reload();
    const panel = await window.frameWith(totals);
    await panel.locator('summary', { hasText: 'Scenarios' }).click();
    await window.screenshot('recording-reloaded');
    await panel.locator('.scenarios button:enabled').last().click();
    await panel.locator('.verdict').waitFor();
  });

  itInFullSuite('shares the report as a page, in which each finding has its evidence', async () => {
    await window.command('Distributed Lab: Share This Run…');
    await window.page.locator('.quick-input-widget').getByRole('button', { name: 'OK' }).click();
    await window.message('You can open it in any browser').waitFor();
    const name = (await readdir(folder)).find((one) => one.endsWith('.html')) ?? '';
    const page = await window.page.context().newPage();
    await page.goto(pathToFileURL(join(folder, name)).href);
    await page.locator('.finding summary').first().press('Enter');
    await page.locator('.finding .statements li').first().waitFor();
    await page.screenshot({ path: join(root, 'out', 'screenshots', 'e2e-recording-page.png') });
    await page.close();
  });

  itInFullSuite('offers to record a file without scenarios, which a canceled recording leaves unchanged', async () => {
    const file = join(folder, 'shop-express', 'empty.app.json');
    await copyFile(join(root, 'sample', 'shop-express', 'record.app.json'), file);
    await window.command('Distributed Lab: Break My Service', 'empty.app.json');
    await window.message('has no scenarios').getByRole('button', { name: 'Record and Test My Service' }).click();
    await window.tab('Inspector (recording)').waitFor({ timeout: 120_000 });
    const recording = await window.frameWith('nothing to test');
    await window.screenshot('recording-empty');
    await useShop(window, recording, 'ann');
    await recording.locator('[data-action=cancel]').press('Enter');
    await window.status(/Recording: /).waitFor({ state: 'hidden' });
    await window.message('Record and Test My Service').waitFor({ state: 'hidden' });
    assert.doesNotMatch(await readFile(file, 'utf8'), /scenarios/);
  });
});
