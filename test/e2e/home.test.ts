import assert from 'node:assert/strict';
import { open, theServer } from '../support/editor/editor.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

describe('the Home view', function () {
  this.timeout(300_000);
  let window: Window | undefined;

  after(() => window?.close());

  itInFullSuite('fits a small window, works from the keyboard, and offers only what applies', async () => {
    window = await open((await theServer()).folder('home'), {});
    const { page } = window;
    await page.setViewportSize({ width: 1280, height: 720 });
    await window.openView();
    await window.labRow('Fencing tokens').waitFor();
    await window.screenshot('home');
    const last = await window.treeRow('Add a Sample Service').boundingBox();
    const servers = await page.locator('.pane-header', { hasText: 'Servers' }).boundingBox();
    assert.ok(last && servers && last.y + last.height <= servers.y, 'every row should be visible');
    await window.type('>Distributed Lab: My');
    await window.row('Distributed Lab: Break My Service').waitFor();
    assert.equal(await window.row('Distributed Lab: Check My Code').count(), 0);
    await page.keyboard.press('Escape');

    await page.locator('.part.sidebar [role=tree]').first().focus();
    for (const key of ['Home', 'ArrowDown', 'ArrowDown', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
    await window.status(/^\s*Redis lock.* · ready$/).waitFor();
    await window.openView();
    await window.treeRow(/^Continue\s*Redis lock/).waitFor();
    await window.expand(window.treeRow('Exercises'));
    await window.treeRow(/^1\. Redis lock$/).click();
    await window.tab('redis-lock.ts').waitFor();
    await window.openView();
    await window.treeRow(/^1\. Redis lock\s*in progress/).waitFor();
    await window.screenshot('home-practice');

    await window.command('Testing: Focus on Test Explorer View');
    const tests = page.locator('.test-explorer .monaco-list-row');
    await tests.filter({ hasText: 'Redis lock' }).waitFor();
    assert.equal(await tests.filter({ hasText: 'Fencing tokens' }).count(), 0);
    await window.type('>Distributed Lab: My');
    await window.row('Distributed Lab: Check My Code').waitFor();
  });
});
