import assert from 'node:assert/strict';
import type { Locator } from 'playwright-core';
import { begin, open, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { endlessLock, rightLock, wrongLock } from '../support/labs/learner-code.ts';
import { untilNone } from '../support/processes.ts';

const file = '.distributed-lab/redis-lock.ts';

/** Replaces the content of the learner's file and saves it. */
async function change(window: Window, text: string): Promise<void> {
  await window.replaceText('redis-lock.ts', text);
  await window.save();
}

/** Opens the Test Explorer, expands the Redis lock lab, and returns all rows. */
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

  it('fails in the Test Explorer with an explanation, and passes once it is fixed and saved', async () => {
    const window = await begin({ [file]: wrongLock });
    await window.openExercise();
    // VS Code restores the scroll position of an earlier test's longer file, which would hide the inline message.
    await window.tab('redis-lock.ts').click();
    await window.page.locator('.monaco-editor.focused').waitFor();
    await window.page.keyboard.press('Control+Home');
    const rows = await explorer(window);
    const scene = rows.filter({ hasText: /^2 / });
    await window.press(scene, /^Run Test/);
    await scene.locator('.codicon-testing-failed-icon').waitFor();
    await scene.getByText("Releasing another client's lock").waitFor();
    await window.page.getByText('lock:order-42').first().waitFor();
    await window.screenshot('tests-failed');
    await window.replaceText('redis-lock.ts', rightLock);
    await scene.locator('.codicon-testing-failed-icon.retired').waitFor();
    await window.page.keyboard.press('Control+z');
    await scene.locator('.codicon-testing-failed-icon:not(.retired)').waitFor();
    await window.press(scene, /Continuous Run/);
    await change(window, rightLock);
    await scene.locator('.codicon-testing-passed-icon').waitFor();
    await window.press(scene, /Continuous Run/);
    await window.screenshot('tests-continuous');
  });

  it('reruns on every save in watch mode', async () => {
    const window = await begin({ [file]: rightLock });
    const panel = new PanelPage(window);
    await window.openExercise();
    await panel.scene(4);
    await window.command('Distributed Lab: Watch My Code: Run Scene on Save');
    const sign = window.status('Watching: Lost response');
    await sign.waitFor();
    await panel.verdict('Passed');
    await change(window, wrongLock);
    // This lock throws when the response is lost.
    await window.status('Lost response · failed').waitFor();
    await panel.verdict('Failed');
    await window.screenshot('watching');
    await sign.click();
    await sign.waitFor({ state: 'detached' });
  });

  itInFullSuite('gives a scene its neutral title until it has run', async () => {
    const window = await open(`${(await theServer()).workspace}-neutral`, { [file]: wrongLock });
    try {
      await window.openExercise();
      const scene = (await explorer(window)).filter({ hasText: /^3 / });
      await scene.getByText('A holder and a waiter').waitFor();
      await window.press(scene, /^Run Test/);
      await scene.getByText('Lock holder crash').waitFor();
    } finally {
      await window.close();
    }
  });

  itInFullSuite('stops running when the test run is canceled or Stop Scene is used', async () => {
    const window = await begin({ [file]: endlessLock });
    const server = await theServer();
    await window.openExercise();
    const rows = await explorer(window);
    await window.press(rows.filter({ hasText: 'Redis lock' }), /^Run Test/);
    await untilNone('clients that have not started', 30_000, () => ['one'].slice(server.clients().length));
    await window.command('Test: Cancel Test Run');
    for (const scene of [/^1 /, /^2 /, /^4 /]) {
      await rows.filter({ hasText: scene }).locator('.codicon-testing-error-icon').waitFor();
    }
    assert.deepEqual(server.clients(), []);
    await window.command('Distributed Lab: Run Scene…', '2 A long pause');
    await window.status('A long pause · running').waitFor();
    await window.command('Distributed Lab: Stop Scene');
    await new PanelPage(window).verdict('Undecided');
  });
});
