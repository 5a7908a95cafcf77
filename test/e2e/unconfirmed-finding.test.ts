import assert from 'node:assert/strict';
import { readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { copySampleService } from '../../scripts/setup/sample-workspace.ts';
import { open, theServer } from '../support/editor/editor.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

describe('an unconfirmed finding in VS Code', function () {
  this.timeout(240_000);
  let opened: Window | undefined;

  after(() => opened?.close());

  itInFullSuite('is undecided and gives no advice, until the confirmed finding replaces it', async () => {
    const folder = (await theServer()).folder('unconfirmed');
    const window = await open(folder, { 'README.md': 'Shop' });
    opened = window;
    copySampleService('shop-express', join(folder, 'shop'));
    await symlink(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction');
    // Every failing run takes a second, so the replays leave time to look.
    const file = join(folder, 'shop', 'buggy.app.json');
    const slow = 'CASE WHEN stock + sold <> 10 THEN pg_sleep(1) IS NOT NULL END';
    await writeFile(file, (await readFile(file, 'utf8')).replace('stock + sold <> 10', slow));

    await window.command('Distributed Lab: Break My Service', 'buggy.app.json', 'All scenarios');
    await window.tab('Distributed Lab').waitFor({ timeout: 120_000 });
    const panel = await window.panel();
    const early = await panel.locator('.verdict.unconfirmed').innerText();
    assert.match(early, /Unconfirmed.*"stock matches orders" was violated.*pauses.*book\s+9\s+2/s);
    assert.doesNotMatch(early, /Suggestion/);
    assert.match(await panel.locator('.scenarios').innerText(), /0 failed.*two orders · unconfirmed/s);
    await window.screenshot('service-unconfirmed');

    await panel.locator('.verdict.violated', { hasText: 'Suggestion' }).waitFor({ timeout: 120_000 });
    await panel.locator('.scenarios', { hasText: '3 failed' }).waitFor({ timeout: 120_000 });
    assert.equal(await panel.getByText(/unconfirmed|not confirmed/i).count(), 0);
    await window.screenshot('service-confirmed');
  });
});
