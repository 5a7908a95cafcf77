import { open, theServer } from '../support/editor.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { PanelPage } from '../support/panel-page.ts';
import type { Window } from '../support/vscode.ts';

// `chinese.test.ts` has such a window, too, and `workspace-trust.test.ts` a setting that leads to an error.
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

  itInFullSuite('says which setting is wrong, and leads to it', async () => {
    await window.command('Distributed Lab: Start Redis Lock');
    const message = window.message('distributedLab.containers.memory is "much"');
    await message.waitFor();
    await window.screenshot('wrong-setting');
    await message.getByRole('button', { name: 'Open Settings' }).click();
    const setting = window.page.getByText('Memory limit of one container, MiB.');
    await setting.waitFor();
    await window.screenshot('wrong-setting-mend');
    const value = window.page.locator('.setting-item-contents').filter({ has: setting }).locator('input');
    await value.fill('256');
    await (await theServer()).untilSetting('distributedLab.containers.memory', 256);
    await window.page.keyboard.press('Escape');
    await setting.waitFor({ state: 'detached' });
    // VS Code tells extensions of a setting some time after it has written it down.
    const ready = window.status('Redis lock · One at a time · ready');
    await window.insist(() => window.command('Distributed Lab: Start Redis Lock'), ready, 15_000);
  });

  itInFullSuite('runs our labs, and says what own code needs', async () => {
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await window.tab('naive.ts').waitFor();
    await panel.scene(4);
    await panel.run();
    await panel.verdict('It broke');
    await panel.choose('mine');
    await window.message('none is open').getByRole('button', { name: 'Open Folder' }).waitFor();
    await window.screenshot('no-folder');
  });
});
