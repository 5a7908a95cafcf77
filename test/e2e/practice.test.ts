import assert from 'node:assert/strict';
import { CodeServer } from '../support/editor/code-server.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import { launchWithProfile, Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

describe('interview practice in VS Code', function () {
  this.timeout(300_000);

  itInFullSuite('brings back a card to review and a wrong prediction after a reload', async () => {
    // Progress belongs to the user, so the shared server would include the predictions of other tests.
    await using stack = new AsyncDisposableStack();
    const server = stack.adopt(await CodeServer.start({}), (one) => one.close());
    const context = stack.adopt(await launchWithProfile(), (one) => one.close());
    const window = await Window.open(context, server.urlOf(server.workspace));
    await window.ready();
    const panel = new PanelPage(window);
    const click = async (name: string): Promise<void> => (await panel.button(name)).click();
    const ask = (): Promise<void> => window.command('Distributed Lab: Ask Me an Interview Question');
    await window.openView();
    await window.startFromTree(window.labRow('Redis lock'));
    await panel.scene(2);
    await click("B's release");
    let frame = await window.panel();
    await frame.locator('.answer-note .warn').waitFor({ timeout: 120_000 });
    await ask();
    await click('Next question');
    await frame.locator('.interview textarea:focus').waitFor();
    await window.page.keyboard.type('With a token');
    await click('Show model answer');
    await click('Review again');
    await frame.getByRole('button', { name: 'Review again', pressed: true }).waitFor();
    await window.screenshot('practice-marked');

    await window.reload();
    frame = await window.panel();
    await frame.getByRole('button', { name: 'Review again', pressed: true }).waitFor();
    await frame.locator('.answer-note .warn').waitFor();
    await frame.locator('.interview textarea:focus').waitFor();
    await window.screenshot('practice-reloaded');
    await window.page.locator('.editor-instance .view-lines').click();
    await window.page.locator('.monaco-editor.focused').waitFor();
    await ask();
    await frame.getByText('You marked this question for review').waitFor();
    await frame.locator('.interview textarea:focus').waitFor();
    assert.equal(await frame.locator('.interview textarea').inputValue(), 'With a token');
    await window.page.keyboard.type('!');
    assert.match(await frame.locator('.interview textarea').inputValue(), /!/);
    await click('Next question');
    await click('Predict again');
    await frame.locator('.prediction').waitFor();
    await window.screenshot('practice-retry');
    await click("A's release");
    await frame.locator('.answer-note .right').waitFor({ timeout: 120_000 });
    await click('Next question');
    // Only the lab's two cards remain, so they alternate.
    await frame.getByRole('textbox', { name: 'Your answer' }).waitFor();
    for (const state of ['visible', 'detached'] as const) {
      await click('Next question');
      await frame.getByText('You marked this question for review').waitFor({ state });
    }
    assert.equal(await frame.locator('.interview textarea').inputValue(), '');
  });
});
