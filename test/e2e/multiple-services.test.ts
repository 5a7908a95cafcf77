import assert from 'node:assert/strict';
import { copyFile, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { open, theServer } from '../support/editor/editor.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

describe('calls between services in VS Code', function () {
  this.timeout(400_000);
  let opened: Window | undefined;

  after(() => opened?.close());

  itInFullSuite('follows a late call in the sample into the callee, and confirms the fix', async () => {
    const folder = (await theServer()).folder('orders');
    const sample = join(folder, 'orders-express');
    const window = await open(folder, { 'README.md': 'Orders' });
    opened = window;
    const { page } = window;
    await symlink(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction');
    await page.setViewportSize({ width: 1280, height: 720 });
    await window.command('Distributed Lab: Add a Sample Service…', 'order service');
    await window.line('"services"').waitFor();

    const json = await readFile(join(sample, 'buggy.app.json'), 'utf8');
    const problems = page.locator('.markers-panel .monaco-list-row[aria-level="2"]');
    await window.command('Problems: Focus on Problems View');
    await window.replaceText('buggy.app.json', json.replace('inventory.url', 'inventroy.url'));
    await problems.filter({ hasText: /inventroy\.url.*Ln 4,/ }).waitFor();
    await window.replaceText('buggy.app.json', '{ "services": { "stock": { "gate');
    await window.suggestion('gatewayTimeout');
    await page.keyboard.press('Escape');
    await window.replaceText('buggy.app.json', json);
    await problems.first().waitFor({ state: 'detached' });

    await window.command('Distributed Lab: Break My Service', 'buggy.app.json', 'place an order');
    await window.tab('Distributed Lab').waitFor({ timeout: 240_000 });
    // The panel opens with the partial result that precedes the crashes.
    await problems.filter({ hasText: 'reservations match orders' }).waitFor({ timeout: 240_000 });
    await window.command('View: Toggle Panel Visibility');
    const panel = await window.panel();
    const rows = panel.locator('.sequence .row');
    assert.match(
      await panel.locator('.sequence').innerText(),
      /delayed.*timed out.*POST \/release.*0 rows.*arrives late.*INSERT INTO reservation.*inventory\/buggy\.mjs:/s,
    );
    await window.screenshot('calls-finding');

    const cases = page.locator('.monaco-hover:visible a[data-href*=replayServiceCase]');
    await rows.filter({ hasText: 'UPDATE product' }).click();
    await window.insist(() => window.line('stock - 1').getByText('const').hover(), cases.first());
    await window.screenshot('calls-callee');
    await rows.filter({ hasText: 'delayed' }).click();
    const unavailable = cases.filter({ hasText: 'gets a 503' });
    await window.insist(() => window.line('/reserve`').getByText('const').hover(), unavailable);
    await window.screenshot('calls-gutter');
    await unavailable.click();
    await rows.filter({ hasText: '503, not delivered' }).waitFor({ timeout: 120_000 });
    await window.screenshot('calls-replay');

    await window.command('Testing: Focus on Test Explorer View');
    const test = page.locator('.test-explorer .monaco-list-row', { hasText: 'place an order' }).first();
    await window.press(test, /^Run Test/);
    await test.locator('.codicon-testing-failed-icon').waitFor({ timeout: 120_000 });
    await copyFile(join(sample, 'inventory/fixed.mjs'), join(sample, 'inventory/buggy.mjs'));
    await window.press(test, /^Run Test/);
    await test.locator('.codicon-testing-passed-icon').waitFor({ timeout: 120_000 });
    await rows.filter({ hasText: /409.*not received/ }).scrollIntoViewIfNeeded();
    await window.screenshot('calls-fixed');

    await window.command('Distributed Lab: Show Last Service Result');
    await panel.getByText('Learn the fix in a lab').first().click();
    await panel.locator('h1', { hasText: 'TCC' }).waitFor();
  });
});
