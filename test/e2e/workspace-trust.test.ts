import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { open, theServer } from '../support/editor/editor.ts';
import { InspectorEditor } from '../support/editor/inspector-editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import { runInNewTerminal } from '../support/editor/terminal.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { wrongLock } from '../support/labs/learner-code.ts';
import { orderLab } from './order-lab.ts';

describe('an untrusted workspace', function () {
  this.timeout(300_000);
  let window: Window;
  let folder: string;

  before(async () => {
    const server = await theServer();
    folder = server.folder('foreign');
    await server.setSettings({
      'security.workspace.trust.enabled': true,
      'terminal.integrated.allowInUntrustedWorkspace': true,
      'distributedLab.sandbox.servers': ['redis'],
    });
    window = await open(folder, {
      ...(await orderLab()),
      '.distributed-lab/redis-lock.ts': wrongLock,
      'distributed-lab/progress.json': '{"labs":{}}',
      '.distributed-lab/app.json': JSON.stringify({
        start: 'touch started',
        servers: ['redis'],
        scenarios: { one: { together: [{ send: 'GET /' }] } },
      }),
      // The workspace tries to point the labs at a server of its choice.
      '.vscode/settings.json': JSON.stringify({
        'distributedLab.runtime': 'external',
        'distributedLab.external.redis': 'redis://127.0.0.1:1',
        'distributedLab.sandbox.servers': ['postgres'],
      }),
    });
  });

  after(async () => {
    await window.close();
    await (await theServer()).setSettings({});
  });

  itInFullSuite('starts the sandbox with the user settings only, and refuses its terminal', async () => {
    await window.status('Restricted Mode').waitFor();
    const inspector = new InspectorEditor(window);
    const page = await inspector.start();
    await page.locator('[data-server=redis]').waitFor();
    assert.equal(await page.locator('[data-server]').count(), 1);
    await page.locator('[data-action=terminal]').first().click();
    await window.message('Programs cannot be started in an untrusted workspace').waitFor();
    await inspector.stop();
    await window.clear();
  });

  itInFullSuite('does not add dlab to terminals', async () => {
    await window.openView();
    await window.labRow('Redis lock').waitFor();
    await runInNewTerminal(window, 'echo "found=$(echo "$PATH" | grep -c bin/terminal)"', /found=0/);
  });

  it('runs built-in labs with only the user settings, and hides workspace labs', async () => {
    await window.status('Restricted Mode').waitFor();
    await window.openView();
    await window.labRow('Redis lock').waitFor();
    assert.equal(await window.treeRow('Order lock').count(), 0);
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await panel.scene(1);
    await panel.run();
    await panel.verdict('Passed');
    await window.openView();
    await window.treeRow(/^redis.*127\.0\.0\.1:\d{4,5}/).waitFor();
  });

  it('does not run workspace code from the panel, step mode, the debugger, watch mode, Break My Service or the Test Explorer', async () => {
    const panel = new PanelPage(window);
    const before = await readdir(folder, { recursive: true });
    const refused = window.message('Code in an untrusted workspace cannot be run').first();
    const acts = [
      () => panel.choose('mine'),
      () => window.command('Distributed Lab: Step Mode…', 'Redis lock', 'Make two clients hold the lock', 'mine'),
      () => window.command('Distributed Lab: Debug Scene on My Code'),
      () => window.command('Distributed Lab: Watch My Code: Run Scene on Save'),
      () => window.command('Distributed Lab: Break My Service'),
    ];
    for (const act of acts) {
      await act();
      await refused.waitFor();
      await window.command('Notifications: Clear All Notifications');
      await refused.waitFor({ state: 'detached' });
    }
    await panel.chosenClient('naive');
    await window.command('Test: Run All Tests');
    // VS Code shows its own trust prompt before it runs tests.
    await window.page.locator('.monaco-dialog-box').getByRole('button', { name: 'Cancel' }).click();
    const server = await theServer();
    assert.deepEqual(server.clients(), []);
    assert.deepEqual(await readdir(folder, { recursive: true }), before);
    assert.ok(before.includes('distributed-lab'));
  });

  it('loads workspace labs and settings after trust is granted through the notification', async () => {
    await new PanelPage(window).choose('mine');
    await window
      .message('Code in an untrusted workspace cannot be run')
      .getByRole('button', { name: 'Manage Trust' })
      .click();
    const trust = window.page.getByRole('button', { name: 'Trust', exact: true });
    // Retry the click. The Workspace Trust page rerenders while it counts the restricted features, and clicks are lost
    // during that time.
    const trusted = window.page.getByText('You trust this folder').first();
    await window.insist(() => trust.click(), trusted, 3_000);
    // Close the Workspace Trust page, because it hides the rest of the window.
    await window.page
      .getByRole('button', { name: /^Close/ })
      .last()
      .click();
    await trusted.waitFor({ state: 'hidden' });
    await window.openView();
    await window.treeRow('Order lock').waitFor();
    await window.message('Your exercises moved from').waitFor();
    await window.command('Distributed Lab: Stop Servers');
    await window.lab.waitFor({ state: 'hidden' });
    await window.command('Distributed Lab: Start Redis Lock');
    await window.message('Cannot connect to redis at 127.0.0.1:1').waitFor();
    await window.screenshot('external-refused');
  });

  itInFullSuite('adds dlab to new terminals once it is trusted', async () => {
    await window.clear();
    await runInNewTerminal(window, 'command -v dlab', /bin\/terminal\/dlab/);
  });
});
