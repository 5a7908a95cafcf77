import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { addressFor } from '../contract/support/runtimes.ts';
import { serverOperations } from '../contract/support/server-operations.ts';
import { open, theServer } from '../support/editor/editor.ts';
import { PanelPage } from '../support/editor/panel-page.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { externalServers } from '../support/servers/external-servers.ts';

describe('external servers in the editor', function () {
  this.timeout(300_000);
  const servers = externalServers();
  let window: Window | undefined;

  after(async () => {
    await window?.close();
    await releaseAll();
  });

  itInFullSuite('recovers from a failed start, then switches runtime without deleting data', async () => {
    const server = await theServer();
    const folder = server.folder('external');
    const settings = (runtime: string): string =>
      JSON.stringify({
        'distributedLab.runtime': runtime,
        'distributedLab.external.redis': addressFor('redis', servers.redis),
        'distributedLab.external.postgres': addressFor('postgres', servers.postgres),
      });
    const editor = await open(folder, { '.vscode/settings.json': settings('external') });
    window = editor;
    const start = (): Promise<void> => editor.command('Distributed Lab: Start Fencing Tokens');
    const redisRow = editor.treeRow(/^redis.*127\.0\.0\.1:\d+/);
    const externalPort = `:${servers.redis.port}`;
    await start();
    await editor.status(/ · ready$/).waitFor();

    await editor.command('Distributed Lab: Start Two-Phase Commit');
    const failure = (await editor.panel()).locator('.failure-note');
    await failure.waitFor();
    await editor.message('There is no address').first().waitFor();
    await start();
    await editor.status(/ · ready$/).waitFor();
    await failure.waitFor({ state: 'detached' });
    await editor.openView();
    await redisRow.filter({ hasText: externalPort }).waitFor();

    for (const kind of ['redis', 'postgres'] as const) await serverOperations[kind].put(servers[kind], 'precious');
    await writeFile(join(folder, '.vscode', 'settings.json'), settings('processes'));
    // VS Code does not indicate when it has read the changed file.
    const restart = async (): Promise<void> => {
      await start();
      // Starting a lab closes the sidebar in a window of this size.
      await editor.page.locator('.part.sidebar').waitFor({ state: 'hidden' });
      await editor.openView();
    };
    await editor.insist(restart, redisRow.filter({ hasNotText: externalPort }), 4000);
    await editor.status(/ · ready$/).waitFor();
    const panel = new PanelPage(editor);
    await panel.scene(1);
    await panel.run();
    await panel.verdict('Failed');
    await editor.command('Distributed Lab: Stop Servers');
    await redisRow.waitFor({ state: 'detached' });
    for (const kind of ['redis', 'postgres'] as const)
      assert.equal(await serverOperations[kind].get(servers[kind]), 'precious');
  });
});
