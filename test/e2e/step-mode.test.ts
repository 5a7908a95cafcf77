import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { readSchedule } from '../../src/course/sharing/schedule-file.ts';
import { stepLease } from '../../src/engine/step/step-workload.ts';
import { begin, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { rightLock, wrongLock } from '../support/labs/learner-code.ts';

const goal = 'Make two clients hold the lock';
/** A acquires, its lease expires, B acquires, A calls release, A deletes the key, and C acquires. */
const solution = '1e2113';

/** A page expression for the names that mark lines in the editor. */
const markedNames = `[...document.querySelectorAll('.view-line [class*="TextEditorDecorationType"]')]
  .map((mark) => getComputedStyle(mark, '::before').content).join()`;

describe('step mode in VS Code', function () {
  this.timeout(400_000);
  let window: Window;
  let panel: PanelPage;

  async function openChallenge(client: string): Promise<void> {
    panel = new PanelPage(window);
    await window.command('Distributed Lab: Step Mode…', 'Redis lock', goal, client);
    await panel.position(0);
  }

  /** Types the keys without waiting between them. */
  async function play(keys: string, moves: number): Promise<void> {
    await window.page.keyboard.type(keys);
    await panel.position(moves);
  }

  const shows = async (selector: string): Promise<void> => (await window.panel()).locator(selector).waitFor();
  const ending = (kind: string): Promise<void> => shows(`[aria-busy=false] .step-end[data-ending=${kind}]`);
  const click = async (text: string): Promise<void> => (await window.panel()).getByText(text, { exact: true }).click();

  // The shared window keeps its selection.
  afterEach(async function () {
    if (this.currentTest?.state === 'passed') await panel.scene(1);
  });

  it('solves a challenge with the keyboard, with an undo and a wait longer than the lease', async () => {
    window = await begin();
    await openChallenge('naive');
    await window.until(`${markedNames}.includes('A, B, C')`);
    await play('1', 1);
    await delay(stepLease + 1000);
    await play('2', 2);
    // A still holds the lock, so B's next step is another SET.
    await shows('[data-move="run B>redis"]');
    await window.screenshot('step-waited');
    await play('u', 1);
    await play(solution.slice(1), 6);
    await ending('reached');
    await window.screenshot('step-solved');
    await window.page.keyboard.press('Enter');
    await ending('protected');
    await window.showScenes();
    await window.treeRow(goal).getByText('solved in 6 moves').waitFor();
    assert.deepEqual(window.violations, []);
  });

  itInFullSuite('is a step of the lesson that can be skipped, and does not credit a shown solution', async () => {
    window = await begin();
    panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await (await window.panel()).locator(`.challenge-step[title*="${goal}"]`).click();
    await panel.position(0);
    await play('h', 0);
    await click('Show the solution');
    await ending('reached');
    await play('u', 5);
    await play('3', 6);
    await window.showScenes();
    await window.treeRow(goal).getByText('challenge', { exact: true }).waitFor();
    await window.startFromTree(window.treeRow(goal));
    await panel.position(0);
    await panel.next('Skip challenge');
    await (await window.panel()).locator('h2', { hasText: goal }).waitFor({ state: 'detached' });
  });

  itInFullSuite('ends when a scene runs', async () => {
    window = await begin();
    await openChallenge('naive');
    await play('1', 1);
    await window.command('Distributed Lab: Run Scene…', '4 A single client');
    await window.status('Redis lock · Lost response · failed').waitFor();
    await panel.verdict('Failed');
  });

  itInFullSuite('keeps the moves through a closed panel, stopped servers, a reload and saved files', async () => {
    window = await begin();
    await openChallenge('naive');
    await play('1e21', 4);
    await window.clear();
    await window.command('Distributed Lab: Undo Move');
    await panel.position(3);
    await window.command('Distributed Lab: Stop Servers');
    await window.lab.waitFor({ state: 'hidden' });
    await panel.next('Start');
    await panel.position(3);

    const { workspace } = await theServer();
    const schedule = 'redis-lock-two-holders.schedule.json';
    for (const [command, file] of [
      ['Save Schedule…', schedule],
      ['Share This Run…', 'redis-lock-step-two-holders-naive.html'],
    ]) {
      await window.command(`Distributed Lab: ${command}`);
      await window.page.locator('.quick-input-widget').getByRole('button', { name: 'OK' }).click();
      await window.message(`Saved ${file}`).waitFor();
      assert.deepEqual((await readSchedule(join(workspace, file))).moves, [
        'run A>redis',
        'expire lock:order-42',
        'run B>redis',
      ]);
    }

    await window.reload();
    await window.command('Distributed Lab: Start Redis Lock');
    await panel.position(3);
    await window.command('Distributed Lab: Restart Challenge');
    await panel.position(0);
    await window.type(schedule);
    await window.row(schedule).first().click();
    await window.line('two-holders').waitFor();
    await window.command('Distributed Lab: Open Schedule…');
    await panel.position(3);
  });

  itInFullSuite("replays the moves when the learner's code is saved, and records no attempt", async () => {
    window = await begin({ '.distributed-lab/redis-lock.ts': wrongLock });
    await openChallenge('mine');
    await play(solution, 6);
    await ending('reached');
    for (const [code, result] of [
      ['export default {{', 'aborted'],
      [rightLock, 'protected'],
      [wrongLock, 'reached'],
    ]) {
      await window.replaceText('redis-lock.ts', code);
      await window.save();
      await ending(result);
    }
    await click('Leave');
    await shows('.check-status:has-text("Not checked yet")');
  });

  itInFullSuite('opens the failure that Break My Code found', async () => {
    const code = rightLock.replace('redis.eval(compareAndDelete, 1, key, token)', 'redis.del(key)');
    window = await begin({ '.distributed-lab/redis-lock.ts': code });
    panel = new PanelPage(window);
    await window.openExercise();
    await window.command('Distributed Lab: Break My Code');
    await window.page
      .locator('.quick-input-widget', { hasText: 'Time limit' })
      .locator('input[type="text"]')
      .fill('3600');
    await window.page.keyboard.press('Enter');
    await (await window.panel()).locator('.check-status.failed').waitFor({ timeout: 240_000 });
    await click('Open in step mode');
    await ending('reached');
    await window.screenshot('step-found');
    await play('r', 0);
    await panel.next('Next move of the failure');
    await panel.position(1);
  });

  itInFullSuite('steps through Java, and keeps the moves while the code does not compile', async () => {
    const server = await theServer();
    window = await begin();
    await server.setSettings({ 'distributedLab.exerciseLanguage': 'java' });
    await using _ = { [Symbol.asyncDispose]: () => server.setSettings({}) };
    await window.reload();
    await openChallenge('mine');
    await play('1e', 2);
    await window.until(`${markedNames}.includes('B, C')`);
    await window.screenshot('step-java');
    const file = join(server.workspace, '.distributed-lab/java/redis-lock/src/main/java/exercise/Exercise.java');
    const starter = readFileSync(file, 'utf8');
    await window.replaceText(/^Exercise\.java/, starter.replace('client.del(', 'client.evl('));
    await window.save();
    await shows('.failure-note:has-text("evl")');
    await window.replaceText(/^Exercise\.java/, `// Edited\n${starter}`);
    await window.save();
    await (await window.panel()).locator('.failure-note').waitFor({ state: 'detached' });
    await panel.position(2);
  });
});
