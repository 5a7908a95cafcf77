import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator } from 'playwright-core';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { begin } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

/**
 * A faulty lock implementation. Its `release` method deletes the key without checking the owner, even though the lease
 * may have expired.
 */
const deletes = `import type { LockFactory } from 'distributed-lab';

const take = "return redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX') or redis.call('get', KEYS[1]) == ARGV[1]";

const lock: LockFactory = ({ redis, pause }) => ({
  async acquire(key, ttl) {
    const token = Math.random().toString(36);
    while (!(await redis.eval(take, 1, key, token, ttl).catch(() => false))) await pause(30);
    return { token };
  },
  async release(key) {
    return (await redis.del(key)) === 1;
  },
});

export default lock;
`;

/** A correct lock that starts with a function that is never called. */
const withDeadCode = `function unused() {
  return Infinity;
}
${readFileSync(join(labsFolder, 'redis-lock', 'solution.ts'), 'utf8')}`;

describe('Break My Code in VS Code', function () {
  this.timeout(400_000);
  // The second test continues where the first one ends.
  let window: Window;
  let panel: PanelPage;
  let input: Locator;
  let sentence: string;

  it('marks the failing line, replays a fault case, and replays the failure first after an edit', async () => {
    window = await begin({ '.distributed-lab/redis-lock.ts': deletes });
    await window.openExercise();
    await window.command('Distributed Lab: Break My Code');
    input = window.page.locator('.quick-input-widget input[type="text"]');
    await input.fill('3600');
    await window.screenshot('break-asked');
    await window.page.keyboard.press('Enter');
    await (await window.panel()).locator('.check-status.failed').waitFor({ timeout: 240_000 });
    panel = new PanelPage(window);
    sentence = await panel.verdict('Failed');
    assert.equal(await window.message(sentence).count(), 0, 'no notification should repeat the panel');
    await (await window.panel()).locator('#scene-title').filter({ hasText: 'What broke it' }).waitFor();
    await window.screenshot('break-found');

    const line = window.line('redis.del(key)');
    const faultCase = window.page.locator('.monaco-hover a').getByText('crashes', { exact: true }).first();
    await window.insist(() => line.getByText('del', { exact: true }).hover(), faultCase);
    await window.screenshot('break-places');
    const list = await window.page.locator('.monaco-hover:visible').innerText();
    assert.match(list, /release, before DEL/, 'the hover should use regular spaces so that its lines can wrap');
    await faultCase.click();
    // The replayed crash is harmless. A "Passed" verdict therefore proves that the panel is showing the replay instead
    // of the earlier failed run.
    await panel.verdict('Passed');
    const shown = await window.panel();
    await shown.locator('#scene-title').filter({ hasText: 'Fault replay' }).waitFor();
    await shown
      .getByText(/^A crashes (before|after) DEL in release/)
      .first()
      .waitFor();
    await shown.getByRole('button', { name: 'failed Fault search' }).waitFor();
    await shown.locator('.verdict .result-notice.failure').waitFor();
    await window.page.locator('.squiggly-error').first().waitFor();
    await window.screenshot('break-trial');

    await line.click();
    await window.page.keyboard.press('Control+End');
    await window.page.keyboard.type(' ');
    const staleHover = window.page.locator('.monaco-hover:visible', { hasText: '(stale)' });
    await window.insist(() => line.getByText('del', { exact: true }).hover(), staleHover);
    await window.screenshot('break-stale');

    await window.replaceText('redis-lock.ts', `// This edit moves every line.\n${deletes}`);
    await shown.locator('.passes li.stale', { hasText: 'Fault search' }).waitFor();
    await panel.next('Check My Code');
    await shown.locator('.check-status', { hasText: 'Replaying the last failure' }).waitFor();
    await shown.locator('.check-status', { hasText: 'The fault search found a failure' }).waitFor({ timeout: 120_000 });
    sentence = await panel.verdict('Failed');
    assert.equal(await shown.locator('.passes li.none').count(), 4, 'no scene should run');
    await window.screenshot('break-replayed');
  });

  itInFullSuite('keeps the failure after a reload, and marks the unexecuted lines of the fixed code', async () => {
    await window.reload();
    await window.openExercise();
    const shown = await window.panel();
    await shown.locator('.passes li.violated', { hasText: 'Fault search' }).waitFor();
    await shown.locator('.exercise').getByRole('button', { name: 'failed Fault search' }).click();
    assert.equal(await panel.verdict('Failed'), sentence);

    const coverage = shown.locator('.code-coverage');
    assert.equal(await coverage.count(), 0, 'a search that stopped at a failure should not report coverage');
    await window.replaceText('redis-lock.ts', withDeadCode);
    await shown.locator('.passes li.stale', { hasText: 'Fault search' }).waitFor();
    await shown.locator('.verdict .stale').waitFor();
    await window.command('Distributed Lab: Break My Code');
    await input.fill('1');
    await window.page.keyboard.press('Enter');
    await coverage.getByText('redis-lock.ts:2', { exact: true }).click({ timeout: 120_000 });
    const hover = window.page.locator('.monaco-hover').getByText('Never executed');
    await window.insist(() => window.line('Infinity').getByText('Infinity').hover(), hover);
    await window.screenshot('break-coverage');
    await window.page.keyboard.type(' ');
    await coverage.waitFor({ state: 'detached' });
    await window.save();
  });
});

describe('Check My Code in VS Code', function () {
  this.timeout(400_000);

  itInFullSuite('ends at a failed scene, and keeps its results when it is stopped during the search', async () => {
    const window = await begin({ '.distributed-lab/redis-lock.ts': deletes });
    const panel = new PanelPage(window);
    await window.openExercise();
    const shown = await window.panel();
    const status = (text: RegExp): Promise<void> =>
      shown.locator('.check-status', { hasText: text }).waitFor({ timeout: 120_000 });
    await status(/Not checked yet/);
    await window.screenshot('check-before');
    await window.lens('Check My Code', shown.locator('.check-status.checking'));
    await status(/of 4 scenes failed/);
    await panel.verdict('Failed');
    await shown.locator('.passes li.none', { hasText: 'Fault search' }).waitFor();
    await window.screenshot('check-failed');

    await window.replaceText('redis-lock.ts', `// not a fix\n${deletes}`);
    await status(/Changed since the last check/);
    await (await panel.button('Check My Code')).click();
    await status(/Replaying the last failure/);
    await window.screenshot('check-replaying');
    await status(/of 4 scenes failed/);
    assert.equal(await shown.locator('.passes li.holds').count(), 0, 'only the failed scenes should run');

    await window.replaceText('redis-lock.ts', withDeadCode);
    await (await panel.button('Check My Code')).click();
    await status(/Searching for faults: ([5-9]|\d\d) of \d+/);
    await window.status('Searching for faults').waitFor();
    await panel.verdict('Passed');
    await window.screenshot('check-searching');
    await (await panel.button('Stop')).click();
    await status(/Stopped after \d+ of \d+ cases/);
    assert.equal(await shown.locator('.passes li.holds').count(), 4);
    await window.page.locator('.glyph-margin-widgets [class*="TextEditorDecorationType"]').first().waitFor();
    await window.screenshot('check-stopped');
  });

  itInFullSuite('lists compile errors in the panel', async () => {
    const window = await begin({
      '.distributed-lab/java/redis-lock/src/main/java/exercise/Exercise.java':
        'package exercise; class Exercise { int broken = missing; }\n',
    });
    await window.openView();
    await window.press(window.labRow('Redis lock'), 'Open Exercise');
    const panel = new PanelPage(window);
    await (await panel.button('Check My Code')).click();
    await (await window.panel())
      .locator('.exercise')
      .getByText('Exercise.java:1 cannot find')
      .waitFor({ timeout: 120_000 });
    await window.screenshot('check-compile-error');
  });
});
