import assert from 'node:assert/strict';
import { begin, open, theServer } from '../support/editor/editor.ts';
import { guideAt } from '../support/editor/editor-position.ts';
import { redisCli } from '../support/editor/inspector-editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import { itInFullSuite } from '../support/full-suite.ts';

describe('commands, trees and messages', function () {
  this.timeout(300_000);

  it('runs a scene from the tree, shows its result there, and copies a working server URL', async () => {
    const window = await begin();
    await window.openView();
    await window.startFromTree(window.labRow('Redis lock'));
    await window.lab.filter({ hasText: /Redis lock.* · ready$/ }).waitFor();
    await new PanelPage(window).scene(4);
    await window.showScenes();
    await window.runFromTree('4 A single client');
    await window.treeRow(/4 Lost response.*✗ fix for scene 2/).waitFor();
    const service = window.treeRow(/^redis.*127\.0\.0\.1:\d+/);
    await service.hover();
    await window.screenshot('trees');
    await window.press(service, 'Copy URL');
    const address = /127\.0\.0\.1:\d+/.exec((await service.textContent()) ?? '')?.[0];
    assert.ok(address);
    assert.equal(await redisCli(await window.clipboard(address), 'PING'), 'PONG');
  });

  itInFullSuite('runs, replays, switches clients, resets and stops from the Command Palette', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await panel.scene(1);
    await panel.choose('naive');
    await panel.chosenClient('naive');
    await window.command('Distributed Lab: Run Scene…', '4 A single client');
    const sentence = await panel.verdict('Failed');
    await window.command('Distributed Lab: Open History File');
    const page = 'redis-lock-lost-reply-naive.html';
    await (await panel.button('Share this run')).click();
    const dialog = window.page.locator('.quick-input-widget', { hasText: 'Share this run' });
    await dialog.getByRole('button', { name: 'OK' }).click();
    await window.page.getByText(`${page}. You can open it in any browser, even offline.`).first().waitFor();
    const history = window.tab(/redis-lock-lost-reply-naive.*\.jsonl/);
    await history.waitFor();
    await window.command('Distributed Lab: Reset Lab');
    await (await window.panel()).locator('.verdict').waitFor({ state: 'detached' });
    await history.click();
    await window.command('Distributed Lab: Replay a History File…');
    assert.equal(await panel.verdict('Failed'), sentence);
    await panel.choose('reference');
    await panel.run();
    await panel.verdict('Passed');
    // Selecting a client again restores its last run.
    await panel.choose('naive');
    await (await window.panel()).locator('.verdict').waitFor({ state: 'detached' });
    await panel.choose('reference');
    await panel.verdict('Passed');

    await window.command('Distributed Lab: Choose Client…', 'naive');
    await panel.chosenClient('naive');
    await window.tab('naive.ts').waitFor();
    await panel.scene(1);
    await window.command('Distributed Lab: Next Scene');
    await window.status('Redis lock · A long pause').waitFor();
    await window.command('Distributed Lab: Stop Servers');
    await window.lab.waitFor({ state: 'hidden' });
    await window.openView();
    await window.page.locator('.part.sidebar').getByText('No servers are running').waitFor();
  });

  itInFullSuite('opens the guide at the current scene, in the first column', async () => {
    const window = await begin();
    await window.command('Distributed Lab: Start Redis Lock');
    const lab = new PanelPage(window);
    await lab.scene(4);
    await (await lab.button('Guide')).click();
    await window.tab('Preview guide.md').waitFor();
    const [guide, panel] = await Promise.all([
      window.tab('Preview guide.md').boundingBox(),
      window.tab('Distributed Lab').boundingBox(),
    ]);
    assert.ok(guide && panel && guide.x < panel.x);
    await guideAt(window, 'Lost response');
    await lab.scene(2);
    await (await lab.button('Guide')).click();
    await guideAt(window, "Releasing another client's lock");
    await window.screenshot('guide');
  });

  itInFullSuite("opens the guide at the current scene without the preview's own scrolling", async () => {
    const settings = { 'markdown.preview.scrollPreviewWithEditor': false };
    const window = await open((await theServer()).folder('guide'), {
      '.vscode/settings.json': JSON.stringify(settings),
    });
    await window.command('Distributed Lab: Start Redis Lock');
    const lab = new PanelPage(window);
    await lab.scene(4);
    await (await lab.button('Guide')).click();
    await guideAt(window, 'Lost response').finally(() => window.close());
  });

  it('runs Doctor from the walkthrough and marks that step as complete', async () => {
    const window = await begin();
    await window.command('Welcome: Open Walkthrough...', 'Get Started with Distributed Lab');
    const steps = window.page.locator('.getting-started-step');
    await steps.first().waitFor();
    assert.equal(await steps.count(), 9);
    await window.frameWith('Choose how to run the servers');
    await window.screenshot('walkthrough');
    await steps.getByRole('button', { name: 'Check This Machine' }).click();
    await window.tab('Preview Doctor.md').waitFor();
    await window.frameWith('Distributed Lab: environment check');
    await window.screenshot('doctor');
    await window.tab('Welcome').click();
    await window.page
      .locator('.getting-started-step', { hasText: 'Check your environment' })
      .locator('.codicon.complete')
      .waitFor();
  });
});
