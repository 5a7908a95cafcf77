import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { isClient } from '../support/code-server.ts';
import { begin, open, theServer } from '../support/editor.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { standInImages } from '../support/images.ts';
import { endlessLock } from '../support/learner-code.ts';
import { PanelPage } from '../support/panel-page.ts';
import type { Running } from '../support/processes.ts';
import { stillRunning, treeOf, untilNone } from '../support/processes.ts';
import type { Window } from '../support/vscode.ts';

const endless = { '.distributed-lab/redis-lock.ts': endlessLock };

/** Runs a scene that does not end by itself. */
async function runEndless(window: Window): Promise<void> {
  const panel = new PanelPage(window);
  await panel.run();
  await (await panel.button('Stop')).waitFor();
}

/** Of these processes what a lab has running: the lab process, its clients, its servers. */
function ofLabs(processes: readonly Running[]): Running[] {
  return processes.filter((one) => isClient(one) || /lab-process\.mjs|redis-server/.test(one.command));
}

/** The same below an extension host, once three clients are at work. */
async function atWork(host: Running): Promise<Running[]> {
  const missing = () => ['A', 'B', 'C'].slice(treeOf(host.pid).filter(isClient).length);
  await untilNone('clients that have not started', 30_000, missing);
  return ofLabs(treeOf(host.pid));
}

/** Reloads a window whose lab has so many processes or more, and waits until these have ended. */
async function reloadEnding(window: Window, least: number): Promise<void> {
  const started = ofLabs((await theServer()).processes());
  assert.ok(started.length >= least, JSON.stringify(started));
  await window.command('Developer: Reload Window');
  await untilNone('left by the window before', 15_000, () => stillRunning(started));
  await window.ready();
}

describe('windows', function () {
  this.timeout(300_000);

  it('a panel that was covered or closed is up to date when it is seen again, and its verdict was told', async () => {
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
      await panel.verdict('Not judged');
    }
  });

  it('a panel comes although the browser lost what it was loading, as when a network changes', async () => {
    const window = await begin();
    let asked = 0;
    const page = /\/webview\/.*\/index[^/]*\.html/;
    await window.page.route(page, (route) => (asked++ === 0 ? route.abort('connectionaborted') : route.continue()));
    await window.command('Distributed Lab: Start a Lab…', 'Redis lock');
    await (await new PanelPage(window).button('Guide')).waitFor();
    assert.ok(asked > 1, 'its page was never lost');
    await window.page.unroute(page);
  });

  it('a reload ends what the window had started and brings the panel back, ready to run, with what was run', async () => {
    const window = await begin();
    const panel = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await panel.choose('naive');
    await panel.scene(4);
    await panel.run();
    const sentence = await panel.verdict('It broke');
    await reloadEnding(window, 2);
    await panel.scene(4);
    assert.equal(await panel.verdict('It broke'), sentence);
    await panel.scene(1);
    await panel.run();
    await panel.verdict('It held');
  });

  itInFullSuite('a reload in the midst of a run ends its clients, too', async () => {
    const window = await begin(endless);
    await window.openExercise();
    await runEndless(window);
    await reloadEnding(window, 3);
    const panel = new PanelPage(window);
    await panel.chosenClient('naive');
    await panel.run();
    await panel.verdict('It held');
  });

  // Without an editor this is in `containers/nothing-left.test.ts`, and two of a kind in `containers/start.test.ts`.
  itInFullSuite('two at once share nothing, and of one whose extension host is killed nothing is left', async () => {
    const server = await theServer();
    const window = await begin();
    const first = new PanelPage(window);
    await window.command('Distributed Lab: Start Redis Lock');
    await first.choose('naive');
    await first.scene(4);
    await window.status('Redis lock · The reply').waitFor();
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
      const labs = await atWork(host);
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
      await first.verdict('It broke');
      await untilNone('containers left by the killed host', 15_000, containers);
      await untilNone('the lab process', 15_000, () => stillRunning(labs));
    } finally {
      await other.close();
      await server.setSettings({});
    }
  });
});
