import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { exerciseFolder } from '../../src/common/workspace/exercise-paths.ts';
import { withTypes } from '../support/editor/code-server.ts';
import { begin, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { wrongLock } from '../support/labs/learner-code.ts';

const solution = (): Promise<string> => readFile(join(labsFolder, 'redis-lock', 'solution.ts'), 'utf8');

/** Reads one of the learner's files from disk. */
async function written(name: string): Promise<string> {
  return readFile(join(exerciseFolder((await theServer()).workspace), name), 'utf8');
}

const progress = async (): Promise<{ labs: Record<string, unknown> }> => JSON.parse(await written('progress.json'));

/** Waits until the inline failure annotation appears or disappears. */
async function untilBlamed(window: Window, blamed: boolean): Promise<void> {
  await window.page.locator('.codelens-decoration .codicon-error').waitFor({ state: blamed ? 'visible' : 'hidden' });
}

/** Waits until a hint lies within the panel's viewport. */
async function untilHintInView(window: Window, number: number): Promise<void> {
  const hint = (await window.panel()).locator('.hints summary').nth(number - 1);
  await hint.evaluate(
    (element) =>
      new Promise((resolve) => {
        new IntersectionObserver((entries) => entries.some((entry) => entry.isIntersecting) && resolve(true)).observe(
          element,
        );
      }),
  );
}

/**
 * Delays a webview's next focus report until the webview has lost the focus again, as happens on a busy machine. Runs
 * in the frame that VS Code wraps around the page.
 */
function delayFocusReport(pageFrame) {
  const { body, defaultView } = pageFrame.contentDocument;
  const port = MessagePort.prototype;
  const { postMessage } = port;
  port.postMessage = function (message, ...rest) {
    if (message?.channel !== 'did-focus') return postMessage.call(this, message, ...rest);
    port.postMessage = postMessage;
    defaultView.addEventListener('blur', () => postMessage.call(this, message), { once: true });
    body.dataset.focusReport = 'delayed';
  };
}

describe('the exercise in VS Code', function () {
  this.timeout(300_000);

  it('marks the line that caused the failure, and passes once the lock is fixed', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.openExercise();
    await panel.chosenClient('mine');
    const [code, beside] = await Promise.all([
      window.tab('redis-lock.ts').boundingBox(),
      window.tab('Distributed Lab').boundingBox(),
    ]);
    assert.ok(code && beside && beside.x >= code.x + code.width, 'the panel should be beside the file');
    const lens = window.page.locator('.codelens-decoration');
    await lens.getByText('Run scene').waitFor();
    assert.match(
      (await lens.first().innerText()).replace(/\s+/g, ' '),
      /Check My Code \| Run scene \| Debug scene \| Hint/,
    );
    await panel.scene(2);
    await window.screenshot('exercise-begin');

    await panel.run();
    await panel.verdict('Failed');
    await untilBlamed(window, true);
    await window.page.locator('.squiggly-error').first().waitFor();

    // Clicking a line moves the playhead, but only if that line sent a command.
    let frame = await window.panel();
    const playhead = frame.locator('.playhead text');
    const parked = await playhead.textContent();
    await window.line('redis.del(key').click({ position: { x: 60, y: 8 } });
    await frame.locator('.read-out', { hasText: 'DEL' }).waitFor();
    const revealed = await playhead.textContent();
    assert.notEqual(revealed, parked);
    await window.screenshot('exercise-broken');
    await window.line('export default').click();
    assert.equal(await playhead.textContent(), revealed);

    // The verdict links to the source line that caused the failure.
    const link = frame.locator('.verdict-links vscode-link', { hasText: /redis-lock\.ts:\d+/ }).first();
    const line = Number(/redis-lock\.ts:(\d+)/.exec((await link.textContent()) ?? '')?.[1]);
    assert.match((await written('redis-lock.ts')).split('\n')[line - 1] ?? '', /redis\.del\(key\)/);
    await link.click();
    await window.status(`Ln ${line}, Col 1`).waitFor();

    await window.lens('Hint', frame.locator('.hints li').first());
    await untilHintInView(window, 1);
    await window.tab('Distributed Lab').click({ button: 'middle' });
    await window.command('Distributed Lab: Show Next Hint');
    frame = await window.panel();
    await panel.verdict('Failed');
    await frame.locator('.hints li').nth(1).waitFor();
    await untilHintInView(window, await frame.locator('.hints li').count());
    await window.screenshot('exercise-hint-in-view');

    // The starter does not handle a lost response to its SET.
    await panel.scene(4);
    await panel.run();
    await panel.verdict('Failed');
    const report = await frame.locator('.verdict').innerText();
    await window.screenshot('exercise-lost-response');
    const set = (await written('redis-lock.ts')).split('\n').findIndex((code) => code.includes('redis.set(')) + 1;
    assert.ok(report.includes(`redis-lock.ts:${set}`), report);
    assert.match(report, /dropped before the response arrived/);
    assert.doesNotMatch(report, /maxRetriesPerRequest/);
    await panel.scene(2);

    // Editing the file clears the failure marker, and the next run includes unsaved changes.
    await window.replaceText('redis-lock.ts', await solution());
    await untilBlamed(window, false);
    await window.page.locator('.squiggly-error').first().waitFor({ state: 'detached' });
    await panel.run();
    await panel.verdict('Passed');
    await frame.locator('.passes li.holds', { hasText: "Releasing another client's lock" }).waitFor();
    assert.equal(await written('redis-lock.ts'), await solution());
    await window.screenshot('exercise-held');
    await window.treeRow(/Releasing another client's lock.*✓ mine/).waitFor();

    const untilStale = async (stale: boolean): Promise<void> => {
      await frame.locator(`.dot.${stale ? 'stale' : 'holds'}[aria-current=step]`).waitFor();
      await frame.locator('.verdict .stale').waitFor({ state: stale ? 'visible' : 'detached' });
      await window.treeRow(stale ? /✓ mine \(stale\)/ : /✓ mine(?! \(stale)/).waitFor();
    };
    await window.replaceText('redis-lock.ts', `// edited\n${await solution()}`);
    await untilStale(true);
    await window.screenshot('exercise-stale');
    await window.page.keyboard.press('Control+z');
    await untilStale(false);
    assert.match(JSON.stringify((await progress()).labs), /"wrong-release":"\d{4}-/);

    // A file in another language takes the exercise's place, but not its results.
    const java = join(exerciseFolder((await theServer()).workspace), 'redis-lock.java');
    await writeFile(java, '');
    await frame.getByText('This run used redis-lock.ts').waitFor();
    assert.equal(await frame.locator('.passes li:not(.none)').count(), 0);
    await rm(java);
    await untilStale(false);

    await panel.run();
    await frame.locator('.verdict.pending').waitFor();
    await window.replaceText('redis-lock.ts', `// edited during the run\n${await solution()}`);
    await untilStale(true);
    await window.save();
    assert.deepEqual(window.violations, []);
  });

  itInFullSuite(
    'saves with the keyboard after a click on a source link, even if the panel reports its focus late',
    async () => {
      const window = await begin({ '.distributed-lab/redis-lock.ts': wrongLock });
      const panel = new PanelPage(window);
      await window.openExercise();
      await panel.scene(2);
      // Start the run from the editor, so that the panel does not have the focus before the click on the link.
      await window.tab('redis-lock.ts').click();
      await window.command('Distributed Lab: Run Scene on My Code');
      await panel.verdict('Failed');

      const frame = await window.panel();
      // The panel may show a stale verdict from an earlier test until this run starts.
      const link = frame.locator('.verdict:not(:has(.stale)) vscode-link', { hasText: /redis-lock\.ts:\d+/ }).first();
      await link.waitFor();
      await (await frame.frameElement()).evaluate(delayFocusReport);
      await link.hover();
      await window.page.mouse.down();
      await frame.locator('body[data-focus-report=delayed]').waitFor();
      const panelGroup = window.page.locator('.editor-group-container').last();
      await panelGroup.evaluate((group) => {
        new MutationObserver(() => group.matches('.active') && group.toggleAttribute('data-was-active', true)).observe(
          group,
          { attributeFilter: ['class'] },
        );
      });
      await window.page.mouse.up();
      await panelGroup.and(window.page.locator('[data-was-active]:not(.active)')).waitFor();

      await window.page.keyboard.press('End');
      await window.page.keyboard.type(' // saved');
      const dirty = window.page.locator('.tab.dirty');
      await dirty.waitFor();
      await window.page.keyboard.press('Control+s');
      await dirty.waitFor({ state: 'detached' });
      assert.match(await written('redis-lock.ts'), /\.del\(.* \/\/ saved/);
    },
  );

  it('shows three hints, marks a scene as done, and opens the solution as a diff', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.openExercise();
    await panel.chosenClient('mine');
    const frame = await window.panel();
    await (await panel.button('Hint')).click();
    await frame.locator('.hints li').nth(0).waitFor();
    await window.lens('Hint', frame.locator('.hints pre'));
    await window.screenshot('exercise-hints');
    await (await panel.button('Next hint')).click();
    await frame.locator('.hints li').nth(2).waitFor();
    await (await panel.button('Mark as done')).click();
    await frame.locator('.passes li.marked').waitFor();
    await window.command('Distributed Lab: Show Next Hint');
    await window.message('All hints are already shown').getByRole('button', { name: 'Show Solution' }).click();
    await window.tab('your code ↔ solution').waitFor();
    await window.page.locator('.monaco-diff-editor .view-line', { hasText: 'compareAndDelete' }).first().waitFor();
    await window.screenshot('exercise-solution');
    assert.match(JSON.stringify((await progress()).labs), /marked by hand.*"hints":3,"solutionSeen":true/);
  });

  it('asks an interview question, keeps the answer while the panel is closed, and runs a follow-up', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.openView();
    const question = window.treeRow(/How do you implement a distributed lock with Redis/);
    await window.expand(window.treeRow('Interview practice'));
    await question.click();
    await (await window.panel()).locator('.interview textarea:focus').fill('With *SETNX*\nand a lease');
    await (await panel.button('Show model answer')).click();
    await (await panel.button('Review again')).click();
    await (await window.panel()).getByRole('button', { name: 'Review again', pressed: true }).waitFor();
    await window.tab('Distributed Lab').click({ button: 'middle' });
    await window.command('Distributed Lab: Open Panel');
    let frame = await window.panel();
    assert.equal(await frame.locator('.interview textarea').inputValue(), 'With *SETNX*\nand a lease');
    await window.screenshot('interview');
    await frame.getByRole('link', { name: /See It Happen: .*lock holder crashes/ }).click();
    await window.tab('redis-lock.ts').waitFor();
    await window.lab.filter({ hasText: 'Lock holder crash · passed' }).waitFor({ timeout: 120_000 });
    frame = await window.panel();
    await frame.locator('.verdict h3').waitFor();
    await window.screenshot('interview-follow-up');
    await window.command('Distributed Lab: Ask Me an Interview Question');
    await frame.getByText('You marked this question for review').waitFor();
    await (await panel.button('Close the interview question')).click();
    await frame.locator('.interview').waitFor({ state: 'detached' });
    // Collapse the interview questions, so that they do not push the labs out of view in later tests.
    await window.openView();
    await window.treeRow('Interview practice').locator('.monaco-tl-twistie').click();
    await question.waitFor({ state: 'detached' });
  });

  // Only the full suite runs this test. In the default suite, `workspace-lab.test.ts` checks that the editor loads the
  // type declarations, and `contract/exercise-types.test.ts` checks that the declarations are correct.
  itInFullSuite('provides completions and Go to Definition for the lab API', async () => {
    const window = await begin(withTypes);
    await window.openExercise();
    await window.replaceText(
      'redis-lock.ts',
      "import type { LockFactory } from 'distributed-lab';\nconst lock: LockFactory = ({ redis }) => redis.pexp",
    );
    await window.save();
    await window.suggestion('pexpire');
    await window.screenshot('exercise-completion');
    await window.page.keyboard.press('Escape');
    await window.page.locator('.view-line span').getByText('LockFactory', { exact: true }).first().click();
    await window.page.keyboard.press('F12');
    await window.tab('index.d.ts').waitFor();
  });

  it('moves the old folder with its unsaved changes, then resets the exercise and keeps a backup', async () => {
    // The folder counts as an exercise folder only once it has the progress file.
    const window = await begin({ 'distributed-lab/redis-lock.ts': '// my try\n' });
    const stored = '{"labs":{"redis-lock":{"hints":2},"other":{"hints":1}}}';
    await window.type('distributed-lab/redis-lock.ts');
    await window.pick('redis-lock.ts');
    await window.replaceText('redis-lock.ts', '// my unsaved try\n');
    await writeFile(join((await theServer()).workspace, 'distributed-lab', 'progress.json'), stored);
    await window.openExercise();
    await window.message('Your exercises moved from').waitFor();
    await window.command('Distributed Lab: Reset Exercise…');
    await window.page.locator('.monaco-dialog-box').getByText('backed up in .distributed-lab and').waitFor();
    await window.page.locator('.monaco-dialog-box').getByRole('button', { name: 'Reset Exercise' }).click();
    await window.message('redis-lock.1.bak.ts').waitFor();
    await window.screenshot('exercise-again');
    assert.equal(await written('redis-lock.1.bak.ts'), '// my unsaved try\n');
    assert.match(await written('redis-lock.ts'), /Write a lock on a single Redis server/);
    assert.deepEqual(Object.keys((await progress()).labs), ['other']);
  });

  itInFullSuite('reports a damaged progress file and still opens the exercise', async () => {
    const window = await begin({ '.distributed-lab/progress.json': '<<<<<<< HEAD' });
    await window.openExercise();
    await window.message('progress.json was damaged (a Git merge conflict)').waitFor();
    await (await window.panel()).locator('.exercise').waitFor();
    await window.screenshot('exercise-damaged-progress');
  });
});
