import assert from 'node:assert/strict';
import { begin } from '../support/editor.ts';
import { redisCli } from '../support/inspector-editor.ts';
import { PanelPage } from '../support/panel-page.ts';

describe('commands, trees and messages', function () {
  this.timeout(300_000);

  it('runs a scene from the tree, where its result stays, and copies a URL that connects to its server', async () => {
    const window = await begin();
    await window.openView();
    await window.startFromTree(window.labRow('Redis lock'));
    await new PanelPage(window).choose('naive');
    await window.runFromTree('The reply that never came');
    await window.treeRow(/The reply that never came.*✗ naive/).waitFor();
    const service = window.treeRow(/^redis.*127\.0\.0\.1:\d+/);
    await service.hover();
    await window.screenshot('trees');
    await window.press(service, 'Copy URL');
    const address = /127\.0\.0\.1:\d+/.exec((await service.textContent()) ?? '')?.[0];
    assert.ok(address);
    assert.equal(await redisCli(await window.clipboard(address), 'PING'), 'PONG');
  });

  it('runs, replays, chooses, resets and ends from the palette', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await panel.choose('naive');
    await panel.chosenClient('naive');
    await window.command('Distributed Lab: Run Scene…', '4 The reply that never came');
    const sentence = await panel.verdict('It broke');
    await window.command('Distributed Lab: Open History File');
    const page = 'redis-lock-lost-reply-naive.html';
    await (await panel.button('Share this run')).click();
    const dialog = window.page.locator('.quick-input-widget', { hasText: 'Share this run' });
    await dialog.getByRole('button', { name: 'OK' }).click();
    await window.page.getByText(`${page} opens in any browser, also without a network.`).first().waitFor();
    const history = window.tab(/redis-lock-lost-reply-naive.*\.jsonl/);
    await history.waitFor();
    await window.command('Distributed Lab: Reset Lab');
    await (await window.panel()).locator('.verdict').waitFor({ state: 'detached' });
    await history.click();
    await window.command('Distributed Lab: Replay a History File…');
    assert.equal(await panel.verdict('It broke'), sentence);
    await panel.choose('reference');
    await panel.run();
    await panel.verdict('It held');
    // What was run is in sight again when it is chosen again.
    await panel.choose('naive');
    await (await window.panel()).locator('.verdict').waitFor({ state: 'detached' });
    await panel.choose('reference');
    await panel.verdict('It held');

    await window.command('Distributed Lab: Choose Client…', 'naive');
    await panel.chosenClient('naive');
    await window.tab('naive.ts').waitFor();
    await panel.scene(1);
    await window.command('Distributed Lab: Next Scene');
    await window.status('Redis lock · The wrong release').waitFor();
    await window.command('Distributed Lab: Stop Services');
    await window.lab.waitFor({ state: 'hidden' });
    await window.openView();
    await window.page.locator('.part.sidebar').getByText('No services are running').waitFor();
  });

  it('asks an interview question, puts the answer beside ours, and plays what is asked next', async () => {
    const window = await begin();
    await window.openView();
    const question = window.treeRow(/How do you build a distributed lock on Redis/);
    await window.insist(() => window.treeRow('Interview questions').click(), question, 3_000);
    await question.click();
    const answer = window.page.locator('.quick-input-widget input[type="text"]');
    await answer.fill('With *SETNX*');
    await window.page.keyboard.press('Enter');
    // As it was typed, and not as Markdown.
    await window.frameWith('With *SETNX*');
    await window.message('Three questions follow').getByRole('button', { name: 'See It Happen' }).click();
    await window.pick('The holder dies. Is there a deadlock?');
    await (await window.panel()).locator('.verdict h3').waitFor({ timeout: 120_000 });
    // The code is that which runs.
    await window.tab('redis-lock.ts').waitFor();
    await window.screenshot('interview');
    // What a person has opened in the tree stays open, and would be above the labs in the next tests.
    await window.treeRow('Interview questions').click();
    await question.waitFor({ state: 'detached' });
  });

  it('opens the guide as a page, in the first column', async () => {
    const window = await begin();
    await window.command('Distributed Lab: Start Redis Lock');
    await (await new PanelPage(window).button('Guide')).click();
    await window.tab('Preview guide.md').waitFor();
    const [guide, panel] = await Promise.all([
      window.tab('Preview guide.md').boundingBox(),
      window.tab('Distributed Lab').boundingBox(),
    ]);
    assert.ok(guide && panel && guide.x < panel.x);
    await window.frameWith('The reply that never came');
    await window.screenshot('guide');
  });

  it('leads through the first five minutes, looks at the machine, and ticks off what was done', async () => {
    const window = await begin();
    await window.command('Welcome: Open Walkthrough...', 'The First Five Minutes of Distributed Lab');
    const steps = window.page.locator('.getting-started-step');
    await steps.first().waitFor();
    assert.equal(await steps.count(), 7);
    await window.frameWith('Real servers, wherever they are');
    await window.screenshot('walkthrough');
    await steps.getByRole('button', { name: 'Check This Machine' }).click();
    await window.tab('Preview Doctor.md').waitFor();
    await window.frameWith('what this machine has');
    await window.screenshot('doctor');
    await window.tab('Welcome').click();
    await window.page
      .locator('.getting-started-step', { hasText: 'Look at what this machine has' })
      .locator('.codicon.complete')
      .waitFor();
  });
});
