import assert from 'node:assert/strict';
import { open, theServer } from '../support/editor/editor.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

describe('the sample at the end of a lesson', function () {
  this.timeout(300_000);
  let window: Window | undefined;

  after(() => window?.close());

  itInFullSuite('is added to the workspace, installs its packages and shows its bug', async () => {
    window = await open((await theServer()).folder('lesson-sample'), {});
    await window.page.setViewportSize({ width: 1280, height: 720 });
    await window.command('Distributed Lab: Start a Lab…', 'Saga');
    await window.status(/^\s*Saga.* · ready$/).waitFor({ timeout: 120_000 });
    const frame = await window.panel();
    await frame.getByRole('button', { name: 'Recap' }).click();
    const add = frame.getByText('Add the sample to my workspace');
    await add.waitFor();
    await window.screenshot('lesson-sample-recap');
    await add.click();
    await window.tab('buggy.app.json').waitFor();
    await window.screenshot('lesson-sample-added');
    await window.message('Added orders-express').getByRole('button', { name: 'Find Its Bugs' }).click();
    await window.pick('pay for an order');
    await frame.getByText('a charged order is paid').first().waitFor({ timeout: 120_000 });
    await window.screenshot('lesson-sample-finding');
    assert.deepEqual(window.violations, []);
  });
});
