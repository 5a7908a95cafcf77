import assert from 'node:assert/strict';
import { InspectorEditor } from '../support/editor/inspector-editor.ts';
import { adminPassword, RedisDeployment, untilReply } from '../support/inspector/redis-deployment.ts';
import { openInspectorWorkspace } from './inspector-workspace.ts';

describe('the Inspector on a Sentinel', function () {
  this.timeout(300_000);
  const cleanups: (() => Promise<unknown>)[] = [];
  after(() => Promise.all(cleanups.map((cleanup) => cleanup())));

  it('asks before it contacts the primary, offers again, and follows a failover', async () => {
    const redis = await RedisDeployment.create();
    cleanups.push(() => redis.close());
    const primary = await redis.node();
    await primary.admin.set('lock:order', crypto.randomUUID(), 'EX', 900);
    const replica = await redis.replicaOf(primary);
    const sentinel = await redis.sentinel({ shop: primary });
    await untilReply(replica, 'CLIENT LIST', /^(?=.*-cmd )(?=.*-pubsub )/s);
    const [window] = await openInspectorWorkspace('sentinel');
    cleanups.push(() => window.close());
    await window.page.setViewportSize({ width: 1280, height: 720 });
    const editor = new InspectorEditor(window);
    const before = await primary.connections();

    await window.openView();
    await window.command('Distributed Lab: Inspect a Server…');
    await editor.reply(/ZooKeeper URL|Enter a server URL/, redis.url(sentinel, ''));
    const dialog = window.page.locator('.monaco-dialog-box');
    assert.match(await dialog.innerText(), new RegExp(`${primary.address}.*${replica.address}.*credentials`, 's'));
    await window.screenshot('sentinel-prompt');
    await dialog.getByRole('button', { name: 'Not Now' }).click();
    const page = await window.inspector('attach');
    await page.locator('[data-action=follow]').first().click();
    await dialog.press('Escape');
    await window.screenshot('sentinel-declined');
    await window.treeRow('Inspect primaries…').click();
    assert.equal(await primary.connections(), before);

    await dialog.getByRole('button', { name: 'Inspect Primaries' }).click();
    await editor.reply('Password for shop', adminPassword);
    await page.locator('[data-lock="lock:order"]').waitFor();
    await sentinel.admin.call('SENTINEL', 'FAILOVER', 'shop');
    await window.treeRow(replica.address).waitFor();
    await window.screenshot('sentinel-followed');
    await window.press(window.treeRow(replica.address), 'Detach Inspector');
    await window.inspector('attach', 'stopped');
    await window.command('Distributed Lab: Forget a Server…', `rediss://${sentinel.address}`);
    await window.status('Removed the server').waitFor();
  });
});
