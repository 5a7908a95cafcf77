import assert from 'node:assert/strict';
import { open, theServer } from '../support/editor/editor.ts';
import { InspectorEditor, redisCli } from '../support/editor/inspector-editor.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { startLockProgram } from '../support/inspector/lock-programs.ts';
import { stillRunning, treeOf, untilNone } from '../support/processes.ts';
import { standInImages } from '../support/servers/images.ts';
import { checkTerminalClients, openInspectorWorkspace } from './inspector-workspace.ts';

const images = Object.entries(standInImages).map(([kind, image]) => [`distributedLab.images.${kind}`, image]);

for (const runtime of ['processes', 'containers']) {
  describe(`the Inspector on the ${runtime} runtime`, function () {
    this.timeout(600_000);
    let window: Window;
    let folder: string;
    let variables: Record<string, string | undefined>;

    before(async () => {
      const settings = { 'distributedLab.runtime': runtime, ...Object.fromEntries(images) };
      [window, folder] = await openInspectorWorkspace(`inspector-${runtime}`, settings);
      const editor = new InspectorEditor(window);
      await editor.start();
      variables = await editor.variables();
    });

    after(() => new InspectorEditor(window).stop().finally(() => window.close()));

    for (const library of ['redisson', 'redis-py', 'curator', 'kazoo']) {
      itInFullSuite(`shows the holder, the waiter and the handoff of a ${library} lock`, async () => {
        const page = await window.inspector('sandbox');
        const key = `/locks/${library}`;
        const lock = page.locator(`[data-lock="${key}"]`);
        const shows = async (role: string, pid: number | undefined): Promise<void> => {
          const client = page.locator('[data-client]', { hasText: new RegExp(`\\b${pid}\\b`) });
          const name = String(await client.getAttribute('data-client'));
          await lock.locator(role).getByText(name, { exact: true }).waitFor();
        };
        const first = await startLockProgram(library, variables);
        const second = await startLockProgram(library, variables);
        try {
          await first.acquire(key);
          const handedOver = second.acquire(key);
          await shows('.holders', first.pid);
          await shows('.waiters', second.pid);
          await page.locator('[data-party][data-depth="1"]', { hasText: key }).waitFor();
          await first.release(key);
          await handedOver;
          await shows('.holders', second.pid);
          await second.release(key);
          await lock.waitFor({ state: 'detached' });
          assert.equal(await page.locator('[data-warning], [data-run]').count(), 0);
        } finally {
          await Promise.all([first.stop(), second.stop()]);
        }
      });
    }

    itInFullSuite('shows redis-cli, psql and a Node program', () => checkTerminalClients(window, folder));
  });
}

describe('the Inspector in a window without a folder', function () {
  this.timeout(300_000);

  itInFullSuite(
    'starts MariaDB on request, saves patterns as user settings, and cleans up after a killed host',
    async () => {
      const server = await theServer();
      await server.setSettings({ 'distributedLab.sandbox.servers': ['redis', 'mariadb'] });
      const window = await open(undefined);
      try {
        const editor = new InspectorEditor(window);
        const page = await editor.start();
        await window.clearClipboard();
        await window.command('Distributed Lab: Copy Sandbox URL or Variables…', 'MariaDB JDBC URL');
        assert.match(await window.clipboard('jdbc:'), /^jdbc:(mariadb|mysql):\/\/127\.0\.0\.1:\d+/);
        await redisCli((await editor.variables())['REDIS_URL'] ?? '', 'SET', 'lock:a', 'token', 'NX', 'EX', '900');
        await page.locator('[data-lock="lock:a"] [data-action=not-a-lock]').click();
        await page.locator('[data-lock="lock:a"]').waitFor({ state: 'detached' });

        const inspector = server.processes().find(({ command }) => command.includes('inspector-process.mjs'));
        assert.ok(inspector);
        const processes = treeOf(inspector.pid);
        process.kill(inspector.parent, 'SIGKILL');
        await untilNone('sandbox processes', 60_000, () => stillRunning(processes));
      } finally {
        await window.close();
        await server.setSettings({});
      }
    },
  );
});
