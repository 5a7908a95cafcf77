import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import { begin, theServer } from '../support/editor.ts';
import { endlessLock, rightLock, wrongLock } from '../support/learner-code.ts';
import { PanelPage } from '../support/panel-page.ts';
import { untilNone } from '../support/processes.ts';
import type { Window } from '../support/vscode.ts';

const file = '.distributed-lab/redis-lock.ts';

/** Saves another text in the learner's file. */
async function change(window: Window, text: string): Promise<void> {
  await window.replaceText('redis-lock.ts', text);
  await window.save();
}

/** The Test Explorer with the scenes of Redis lock, its row first. */
async function explorer(window: Window): Promise<Locator> {
  await window.command('Testing: Focus on Test Explorer View');
  const rows = window.page.locator('.test-explorer .monaco-list-row');
  const lab = rows.filter({ hasText: 'Redis lock' });
  await lab.waitFor();
  if ((await lab.getAttribute('aria-expanded')) !== 'true') await lab.locator('.monaco-tl-twistie').click();
  return rows;
}

describe("the learner's file in the editor", function () {
  this.timeout(300_000);

  it('is tested by the Test Explorer: a failure says why, at its line, and once it is mended and saved it passes', async () => {
    const window = await begin({ [file]: wrongLock });
    await window.openExercise();
    const rows = await explorer(window);
    const scene = rows.filter({ hasText: '2 The wrong release' });
    await window.press(scene, /^Run Test/);
    await scene.locator('.codicon-testing-failed-icon').waitFor();
    await window.page.getByText('lock:order-42').first().waitFor();
    await window.screenshot('tests-failed');
    await window.press(scene, /Continuous Run/);
    await change(window, rightLock);
    await scene.locator('.codicon-testing-passed-icon').waitFor();
    await window.press(scene, /Continuous Run/);
    await window.screenshot('tests-continuous');
  });

  it('runs again whenever it is saved, while it is watched', async () => {
    const window = await begin({ [file]: rightLock });
    const panel = new PanelPage(window);
    await window.openExercise();
    await panel.scene(4);
    await window.command('Distributed Lab: Watch My Code: Run Scene on Save');
    const sign = window.status('Watching: The reply that never came');
    await sign.waitFor();
    await panel.verdict('It held');
    await change(window, wrongLock);
    // It throws where the reply is lost.
    await panel.verdict('Not judged');
    await window.screenshot('watching');
    await sign.click();
    await sign.waitFor({ state: 'detached' });
  });

  it('stops with the run of its tests, and by command', async () => {
    const window = await begin({ [file]: endlessLock });
    const server = await theServer();
    await window.openExercise();
    const rows = await explorer(window);
    await window.press(rows.filter({ hasText: 'Redis lock' }), /^Run Test/);
    await untilNone('clients that have not started', 30_000, () => ['one'].slice(server.clients().length));
    await window.command('Test: Cancel Test Run');
    for (const scene of ['1 One at a time', '2 The wrong release', '4 The reply that never came']) {
      await rows.filter({ hasText: scene }).locator('.codicon-testing-skipped-icon').waitFor();
    }
    assert.deepEqual(server.clients(), []);
    await window.command('Distributed Lab: Run Scene…', '2 The wrong release');
    await window.status('The wrong release · running').waitFor();
    await window.command('Distributed Lab: Stop Scene');
    await new PanelPage(window).verdict('Not judged');
  });
});
