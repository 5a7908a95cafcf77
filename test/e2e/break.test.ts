import assert from 'node:assert/strict';
import { begin } from '../support/editor.ts';
import { PanelPage } from '../support/panel-page.ts';

/** It looks whose the lock is before it deletes it, and does both in turn: its lease can end in between. */
const looksFirst = `import type { LockFactory } from 'distributed-lab';

const lock: LockFactory = ({ redis, pause }) => {
  let token = '';
  return {
    async acquire(key, ttl) {
      token = Math.random().toString(36);
      while ((await redis.set(key, token, 'PX', ttl, 'NX').catch(() => redis.get(key))) !== 'OK') {
        if ((await redis.get(key)) === token) break;
        await pause(30);
      }
      return { token };
    },
    async release(key) {
      if ((await redis.get(key)) !== token) return false;
      return (await redis.del(key)) === 1;
    },
  };
};

export default lock;
`;

describe('Break My Code in a real VS Code', function () {
  this.timeout(400_000);

  it('tries every place between two commands, marks the line where the code breaks, and plays any of these runs', async () => {
    const window = await begin({ '.distributed-lab/redis-lock.ts': looksFirst });
    await window.openExercise();
    await window.command('Distributed Lab: Break My Code');
    const input = window.page.locator('.quick-input-widget input[type="text"]');
    await input.fill('180');
    await window.screenshot('break-asked');
    await window.page.keyboard.press('Enter');
    const message = window.message('Found after');
    await message.waitFor({ timeout: 240_000 });
    const panel = new PanelPage(window);
    const sentence = await panel.verdict('It broke');
    assert.ok(((await message.textContent()) ?? '').includes(sentence.replace(/\.$/, '')), sentence);
    await (await window.panel()).locator('#scene-title').filter({ hasText: 'What broke it' }).waitFor();
    await window.screenshot('break-found');

    const line = window.line('redis.get(key)) !== token');
    const trial = window.page.locator('.monaco-hover a').getByText('dies', { exact: true }).first();
    await window.insist(() => line.getByText('get', { exact: true }).hover(), trial);
    await window.screenshot('break-places');
    await trial.click();
    // Its death there harms nobody: so this verdict is of another run than the one in sight.
    await panel.verdict('It held');
    const shown = await window.panel();
    await shown.locator('#scene-title').filter({ hasText: 'What was tried' }).waitFor();
    await shown
      .getByText(/^A dies (before|after) GET in release/)
      .first()
      .waitFor();
    await window.screenshot('break-trial');
  });
});
