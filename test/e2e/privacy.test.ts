import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { open, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { wrongLock } from '../support/labs/learner-code.ts';
import { stillRunning, treeOf, untilNone } from '../support/processes.ts';

const files = {
  '.distributed-lab/redis-lock.ts': wrongLock.replace('while', "await redis.set('note', 'sunshine');\nwhile"),
  // The lab runs on local processes, so neither address is contacted.
  '.vscode/settings.json': JSON.stringify({
    'distributedLab.runtime': 'processes',
    'distributedLab.external.redis': 'redis://:sunshine@redis.invalid',
    'distributedLab.external.postgres': 'postgres://ann:order-42@postgres.invalid/db',
  }),
  'madeup.jsonl': `${JSON.stringify({
    ...{ type: 'run', format: 1, run: '', scene: '', client: '', runtime: '', startedAt: '' },
    ...{ lab: 'redis://:madeup123@host \x1b[31m', processes: [], services: [] },
  })}\n`,
};

describe('privacy and cleanup in the editor', function () {
  this.timeout(400_000);
  let window: Window;
  let folder: string;

  before(async () => {
    folder = (await theServer()).folder('privacy');
    window = await open(folder, files);
    await window.openExercise();
    const panel = new PanelPage(window);
    await panel.scene(1);
    await panel.run();
    await panel.verdict('Passed');
  });
  after(() => window?.close());

  it('masks a plain-word password on a shared page, unless the checker needs that word', async () => {
    const page = join(folder, 'redis-lock-one-at-a-time-mine.html');
    await window.command('Distributed Lab: Share This Run…');
    await window.page.locator('.quick-input-widget').getByRole('button', { name: 'OK' }).click();
    await window.message('You can open it in any browser').waitFor();
    const content = readFileSync(page, 'utf8');
    assert.equal(content.includes('sunshine'), false);
    for (const kept of ['["note","***"]', '"key":"lock:order-42"']) assert.ok(content.includes(kept), kept);
  });

  it('stops the servers of a lab process that is killed', async () => {
    const labs = (await theServer()).processes().filter(({ command }) => /lab-process\.mjs/.test(command));
    const [newest] = labs.toSorted((a, b) => Number(b.start) - Number(a.start));
    assert.ok(newest);
    const tree = treeOf(newest.pid);
    assert.ok(tree.some(({ command }) => command.includes('redis-server')));
    process.kill(newest.pid, 'SIGKILL');
    await untilNone('leftover processes', 60_000, () => stillRunning(tree));
  });

  it('redacts the output channel', async () => {
    await window.type('madeup.jsonl');
    await window.row('madeup.jsonl').first().click();
    await window.tab('madeup.jsonl').waitFor();
    await window.command('Distributed Lab: Replay a History File…');
    const logs = (): string =>
      globSync(join(folder, '../../data/logs/**/Distributed Lab.log'))
        .map((file) => readFileSync(file, 'utf8'))
        .join('');
    await untilNone('the error was not logged', 60_000, () => (logs().includes('@host') ? [] : [logs()]));
    assert.match(logs(), /\[error\].*redis:\/\/:\*\*\*@host \\u001b\[31m/);
    assert.doesNotMatch(logs(), /madeup123/);
    await window.command('Distributed Lab: Show Log');
    await window.page.locator('.part.panel .view-line', { hasText: '***@host' }).first().waitFor();
  });
});
