import { open, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

// Only the full suite runs these tests. In the default suite, `chinese.test.ts` tests a window with no open folder, and
// `workspace-trust.test.ts` tests an error caused by a setting.
describe('a window without a folder', function () {
  this.timeout(300_000);
  let window: Window;

  before(async () => {
    await (await theServer()).setSettings({ 'distributedLab.containers.memory': 'much' });
    window = await open(undefined);
  });

  after(async () => {
    await (await theServer()).setSettings({});
    await window.close();
  });

  itInFullSuite('reports an invalid setting and opens it in Settings', async () => {
    await window.command('Distributed Lab: Start Redis Lock');
    const message = window.message('distributedLab.containers.memory is invalid: expected number, but got "much"');
    await message.waitFor();
    await window.screenshot('wrong-setting');
    await message.getByRole('button', { name: 'Open Settings' }).click();
    const setting = window.page.getByText('Memory limit for each container, in MiB.');
    await setting.waitFor();
    await window.screenshot('wrong-setting-fix');
    const value = window.page.locator('.setting-item-contents').filter({ has: setting }).locator('input');
    await value.fill('256');
    await (await theServer()).untilSetting('distributedLab.containers.memory', 256);
    await window.page.keyboard.press('Escape');
    await setting.waitFor({ state: 'detached' });
    // VS Code notifies extensions some time after it saves a setting.
    const ready = window.status(/Redis lock · .* · ready/);
    await window.insist(() => window.command('Distributed Lab: Start Redis Lock'), ready, 15_000);
  });

  itInFullSuite('runs built-in labs, and explains that the exercise needs an open folder', async () => {
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await window.tab('naive.ts').waitFor();
    await panel.scene(4);
    await panel.run();
    await panel.verdict('Failed');
    await panel.choose('mine');
    await window.message('No folder is open').getByRole('button', { name: 'Open Folder' }).waitFor();
    await window.screenshot('no-folder');
  });
});
