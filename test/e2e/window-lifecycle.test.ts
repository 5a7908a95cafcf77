import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { isClient } from '../support/editor/code-server.ts';
import { begin, open, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { endlessLock } from '../support/labs/learner-code.ts';
import type { Running } from '../support/processes.ts';
import { stillRunning, treeOf, untilNone } from '../support/processes.ts';
import { standInImages } from '../support/servers/images.ts';

const endless = { '.distributed-lab/redis-lock.ts': endlessLock };

/** Starts a scene that keeps running until it is stopped. */
async function runEndless(window: Window): Promise<void> {
  const panel = new PanelPage(window);
  await panel.run();
  await (await panel.button('Stop')).waitFor();
}

/** Filters a process list down to lab processes, clients and servers. */
function labProcesses(processes: readonly Running[]): Running[] {
  return processes.filter((one) => isClient(one) || /lab-process\.mjs|redis-server/.test(one.command));
}

/**
 * Waits for three clients to start, and then returns the lab-related processes that belong to the given extension host.
 */
async function untilClientsStart(host: Running): Promise<Running[]> {
  const missing = () => ['A', 'B', 'C'].slice(treeOf(host.pid).filter(isClient).length);
  await untilNone('clients that have not started', 30_000, missing);
  return labProcesses(treeOf(host.pid));
}

/** Reloads a window whose lab has at least `minProcesses` processes, and waits for them to exit. */
async function reloadAndWaitForExit(window: Window, minProcesses: number): Promise<void> {
  const started = labProcesses((await theServer()).processes());
  assert.ok(started.length >= minProcesses, JSON.stringify(started));
  await window.command('Developer: Reload Window');
  await untilNone('processes left over from before the reload', 15_000, () => stillRunning(started));
  await window.ready();
}

describe('the window lifecycle', function () {
  this.timeout(300_000);

  it('announces the verdict while the panel is hidden or closed, and shows it when the panel reopens', async () => {
    const window = await begin(endless);
    const panel = new PanelPage(window);
    await window.openExercise();
    const cover = async (): Promise<void> => {
      await window.tab('Distributed Lab').click();
      await window.command('File: New Untitled Text File');
      await window.tab('Untitled-1').waitFor();
    };
    const close = async (): Promise<void> => {
      const button = window.tab('Distributed Lab').getByRole('button', { name: /^Close/ });
      await button.click();
      await window.tab('Distributed Lab').waitFor({ state: 'detached' });
    };
    for (const hide of [cover, close]) {
      await runEndless(window);
      await hide();
      await window.command('Distributed Lab: Stop Scene');
      await window.page.getByRole('button', { name: 'Open Panel' }).click();
      await panel.verdict('Undecided');
    }
  });

  itInFullSuite('opens the panel even if its first load is aborted, as it is by a network change', async () => {
    const window = await begin();
    let requests = 0;
    const page = /\/webview\/.*\/index[^/]*\.html/;
    await window.page.route(page, (route) => (requests++ === 0 ? route.abort('connectionaborted') : route.continue()));
    await window.command('Distributed Lab: Start a Lab…', 'Redis lock');
    await (await new PanelPage(window).button('First scene')).waitFor();
    assert.ok(requests > 1, 'the page should have been requested again');
    await window.page.unroute(page);
  });

  itInFullSuite("stops the lab's processes on reload, and restores a working panel with its past runs", async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await panel.scene(4);
    await panel.run();
    const sentence = await panel.verdict('Failed');
    await reloadAndWaitForExit(window, 2);
    await panel.scene(4);
    assert.equal(await panel.verdict('Failed'), sentence);
    await panel.scene(1);
    await panel.run();
    await panel.verdict('Passed');
  });

  itInFullSuite('stops the clients when the window reloads during a run', async () => {
    const window = await begin(endless);
    await window.openExercise();
    await runEndless(window);
    await reloadAndWaitForExit(window, 3);
    const panel = new PanelPage(window);
    await panel.chosenClient('mine');
    await panel.choose('naive');
    await panel.chosenClient('naive');
    await panel.scene(1);
    await panel.run();
    await panel.verdict('Passed');
  });

  itInFullSuite('returns to the exercise when the window reloads during a check', async () => {
    const window = await begin(endless);
    await window.openExercise();
    await new PanelPage(window).next('Check My Code');
    await (await window.panel()).locator('.check-status', { hasText: 'Checking scenes' }).waitFor();
    await reloadAndWaitForExit(window, 1);
    await (await window.panel()).locator('.check-status.unchecked').waitFor();
    await window.screenshot('reloaded-check');
  });

  // Only the full suite runs this test. In the default suite, `containers/nothing-left.test.ts` tests cleanup outside
  // the editor, and `containers/start.test.ts` tests running two servers of the same type.
  itInFullSuite('isolates two windows, and cleans up after one extension host is killed', async () => {
    const server = await theServer();
    const window = await begin();
    const first = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await first.scene(4);
    await window.status('Redis lock · A single client').waitFor();
    const before = server.extensionHosts().map(({ pid }) => pid);
    const images = Object.entries(standInImages).map(([kind, image]) => [`distributedLab.images.${kind}`, image]);
    await server.setSettings({ 'distributedLab.runtime': 'containers', ...Object.fromEntries(images) });
    const other = await open(server.folder('other'), endless);
    try {
      await other.openExercise();
      await runEndless(other);
      const [host, ...more] = server.extensionHosts().filter(({ pid }) => !before.includes(pid));
      assert.ok(host);
      assert.deepEqual(more, []);
      const labs = await untilClientsStart(host);
      const lab = labs.find(({ command }) => command.includes('lab-process.mjs'));
      assert.ok(lab);
      const containers = async (): Promise<string[]> => {
        const filter = `label=distributed-lab.pid=${lab.pid}`;
        const { stdout } = await promisify(execFile)('docker', ['ps', '--all', '--quiet', '--filter', filter]);
        return stdout.split('\n').filter((id) => id !== '');
      };
      assert.equal((await containers()).length, 1);
      await first.run();
      process.kill(host.pid, 'SIGKILL');
      const clients = labs.filter(({ pid }) => pid !== lab.pid);
      await untilNone('clients left by the killed host', 3_000, () => stillRunning(clients));
      await first.verdict('Failed');
      await untilNone('containers left by the killed host', 15_000, containers);
      await untilNone('the lab process', 15_000, () => stillRunning(labs));
    } finally {
      await other.close();
      await server.setSettings({});
    }
  });
});
