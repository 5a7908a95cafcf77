/** This editor test is in the `search` suite, which runs alone, because load can leave a complete search inconclusive. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { open, theServer } from '../support/editor/editor.ts';
import { highlightAt, markAt } from '../support/editor/editor-position.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';

describe('the redis-lock lesson in VS Code', function () {
  this.timeout(900_000);
  let window: Window;

  // The shared window has the results of earlier tests, so it cannot show what a first-time user sees.
  before(async () => {
    window = await open((await theServer()).folder('lesson'), {});
  });
  after(() => window?.close());

  it('leads from the home view to “Solved” and the next lab, through the offered actions', async () => {
    const panel = new PanelPage(window);
    await window.openView();
    await window.treeRow('Start here').click();
    const frame = await window.panel();
    await frame.locator('.idea .normal-run').waitFor();
    await window.screenshot('lesson-idea');
    await panel.next('First scene');
    await panel.next('Skip and run');
    await panel.verdict('Passed');

    await panel.next('Next scene');
    await frame.getByRole('button', { name: "B's release" }).click();
    await panel.verdict('Failed');
    await frame.locator('.answer-note', { hasText: /Not what you predicted.*A's release/s }).waitFor();
    await highlightAt(window, '.del(');
    await frame.locator('.story button').first().click();
    await markAt(window, '.del(', '.set(');
    await panel.next('Show the fix');
    await frame.locator('.diff-line.removed', { hasText: 'redis.del(key)' }).waitFor();
    await panel.next('Run with the fix');
    await panel.verdict('Passed');
    await window.page.locator('.monaco-editor[data-uri$="/redis-lock-fix-wrong-release/naive.ts"]').waitFor();
    await highlightAt(window, '.eval(');
    assert.equal(await window.tab('solution.ts').count(), 0);
    await window.tab('naive.ts').dblclick();

    for (const action of [
      'Challenge',
      'Skip challenge',
      'Skip and run',
      'Next scene',
      'Skip and run',
      'Show the fix',
      'Run with the fix',
      'Challenge',
      'Skip challenge',
    ])
      await panel.next(action);
    await window.tab('naive.ts').first().waitFor({ state: 'detached' });
    await window.replaceText('redis-lock.ts', await readFile(join(labsFolder, 'redis-lock', 'solution.ts'), 'utf8'));
    await panel.next('Check My Code');
    await frame.locator('.check-status.checking', { hasText: /\d+ of \d\d/ }).waitFor({ timeout: 120_000 });
    assert.equal(await frame.locator('.check-status:not(.checking)').innerText({ timeout: 600_000 }), 'Solved');
    await window.screenshot('lesson-solved');

    await (await panel.button('Search longer')).press('Enter');
    await frame.locator('.check-status', { hasText: /Searching longer: [1-9]\d* of 60 s/ }).waitFor();
    await panel.next('Stop');
    await frame.locator('.check-status.solved').waitFor();

    await panel.next('Recap');
    await frame.locator('.recap', { hasText: /Exercise: solved\.\s+Predictions: 0 of 1 right/ }).waitFor();
    await panel.next('Next lab: Fencing tokens');
    await frame.locator('.idea').waitFor();
    await window.openView();
    await window.treeRow(/Continue.*Fencing tokens/).waitFor();
    assert.deepEqual(window.violations, []);
  });
});
