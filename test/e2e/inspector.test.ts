import assert from 'node:assert/strict';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Frame } from 'playwright-core';
import { theServer } from '../support/editor/editor.ts';
import { InspectorEditor, redisCli } from '../support/editor/inspector-editor.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { lineWith } from '../support/labs/learner-code.ts';
import { type Running, stillRunning, treeOf, untilNone } from '../support/processes.ts';
import { checkTerminalClients, openInspectorWorkspace, orderProgram } from './inspector-workspace.ts';

async function inspectorProcesses(): Promise<Running[]> {
  const all = (await theServer()).processes();
  return all.filter(({ command }) => command.includes('inspector-process.mjs')).flatMap(({ pid }) => treeOf(pid));
}

// These tests share one window and must run in order, because each test continues where the previous test ended.
describe('the Inspector', function () {
  this.timeout(300_000);
  let window: Window;
  let folder: string;
  let editor: InspectorEditor;
  let page: Frame;
  let redisUrl: string;
  let postgresUrl: string;

  async function changeSettings(changes: object): Promise<void> {
    const file = join(folder, '.vscode', 'settings.json');
    await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), ...changes }));
  }

  before(async () => {
    // Node reports real paths, which differ from the editor's paths in a linked workspace.
    const server = await theServer();
    await mkdir(server.folder('inspector-target'));
    await symlink(server.folder('inspector-target'), server.folder('inspector'));
    [window, folder] = await openInspectorWorkspace('inspector');
    editor = new InspectorEditor(window);
  });

  after(() => window.close());

  it('starts three servers from the Home view and copies their URLs', async () => {
    await window.openView();
    await window.expand(window.treeRow('live locks and transactions'));
    await window.treeRow('Start Sandbox').click();
    page = await window.inspector('sandbox');
    for (const server of ['redis', 'zookeeper', 'postgres']) {
      await page.locator(`[data-server=${server}][data-state=connected]`).waitFor();
    }
    // VS Code redraws the tree once more just after its last change, and a click then loses its row.
    const variables = await editor.variables();
    await window.clearClipboard();
    await window.press(window.treeRow(/^redis.*127\.0\.0\.1:\d+/), 'Copy URL');
    redisUrl = await window.clipboard('redis://');
    await window.screenshot('inspector-started');
    assert.equal(await redisCli(redisUrl, 'SET', 'kept', 'yes'), 'OK');
    assert.equal(variables['REDIS_URL'], redisUrl);
    postgresUrl = variables['DATABASE_URL'] ?? '';
  });

  it('shows holders, waiters and blockers for redis-cli, psql and a Node program', () =>
    checkTerminalClients(window, folder));

  it('jumps to the line that acquired a lock, and annotates lines that are holding or waiting', async () => {
    await page.locator('[data-lock="lock:order"] button.source').first().click();
    await window.status(`Ln ${lineWith(orderProgram, 'redis.set')}, Col 1`).waitFor();
    await editor.note('redis.set', /^holds lock:order, .* left$/);
    await editor.note('UPDATE stock', /^waits for a row in stock/);
    const opened = await window.page.locator('.monaco-editor[data-uri$="order.mjs"]').getAttribute('data-uri');
    assert.match(opened ?? '', /\/inspector\/order\.mjs$/);
    await window.page.locator('.tab.active', { hasText: 'Inspector' }).waitFor();
    await window.tab('Inspector').locator('.monaco-icon-label:not(.italic)').waitFor();
    await window.screenshot('inspector-blocked');
    assert.deepEqual(window.violations, []);
  });

  it("marks the program's lock and transaction, follows an edit, and still lets a click set a breakpoint", async () => {
    await editor.note('redis.set', /^acquires lock:order$/);
    await editor.note('UPDATE stock', /^transaction 1, open/);
    await window.line('import Redis').click();
    await window.page.keyboard.press('Control+Home');
    await window.page.keyboard.press('Enter');
    await editor.note('BEGIN', /^transaction 1, open$/);
    await window.clickMargin('BEGIN');
    await window.page.locator('.glyph-margin-widgets .codicon-debug-breakpoint').waitFor();
    await window.command('Remove All Breakpoints');
    await window.command('File: Revert File');
  });

  itInFullSuite('switches language without a reload', async () => {
    await changeSettings({ 'distributedLab.language': 'zh-cn', 'workbench.colorTheme': 'Dark Modern' });
    await page.getByText('阻塞源头').first().waitFor();
    await editor.note('redis.set', /^持有 lock:order，剩余/);
    await window.tab('检查器').waitFor();
    await window.treeRow(/^沙箱/).waitFor();
    await window.screenshot('inspector-chinese');
    await changeSettings({ 'distributedLab.language': 'en' });
    await window.tab('Inspector').waitFor();
  });

  it('ignores a key that is not a lock, and can undo that', async () => {
    await redisCli(redisUrl, 'SET', 'lock:what?', 'token', 'NX', 'EX', '900');
    const lock = page.locator('[data-lock="lock:what?"]');
    await lock.locator('[data-action=not-a-lock]').click();
    await lock.waitFor({ state: 'detached' });
    const settings = JSON.parse(await readFile(join(folder, '.vscode', 'settings.json'), 'utf8'));
    assert.deepEqual(settings['distributedLab.inspector.ignoreKeys'], ['lock:what\\?']);
    await window.message('ignoreKeys').getByRole('button', { name: 'Undo' }).click();
    await lock.waitFor();
  });

  it('includes application values in a shared page only on request', async () => {
    for (const choice of ['Omit', 'Include']) {
      const file = join(folder, `${choice}.html`);
      await page.locator('[data-action=share]').click();
      await window.pick(`${choice} application values`);
      await window.until(`document.querySelector('.quick-input-box input').value.endsWith('inspection.html')`);
      await editor.reply('Share the timeline', file);
      await window.message(`${choice}.html. You can open it in any browser`).click({ button: 'middle' });
      const html = await readFile(file, 'utf8');
      assert.ok(html.includes('lock:order'));
      assert.equal(html.includes('private-token'), choice === 'Include');
      assert.ok(!html.includes(new URL(redisUrl).password));
    }
  });

  it('attaches to two servers alongside the sandbox, and prompts again after a wrong password', async () => {
    const { host, password } = new URL(redisUrl);
    await window.command('Distributed Lab: Inspect a Server…');
    await editor.reply('ZooKeeper URL', host);
    await editor.reply('does not begin with a scheme', `redis://${host}`);
    await editor.prompt.locator('input[type=password]').waitFor();
    await editor.reply('secret storage', 'wrong');
    await editor.reply(/rejected/, password);
    const attached = await window.inspector('attach');
    await attached.locator('[data-lock="lock:order"]').waitFor();
    await attached.locator('[data-action=attach]').click();
    await window.pick('Enter a server URL…');
    await editor.reply('ZooKeeper URL', postgresUrl);
    await attached.locator('[data-transaction][data-state=blocked]').waitFor();
    assert.equal(await attached.locator('[data-server]').count(), 2);
    assert.equal(await attached.locator('[data-action=expire]').count(), 0);
    await window.screenshot('inspector-attached');
  });

  itInFullSuite('detaches, reconnects with the saved password, and forgets a server', async () => {
    const { host } = new URL(redisUrl);
    const attached = await window.inspector('attach');
    await window
      .treeRow(/^Sandbox/)
      .locator('.monaco-tl-twistie')
      .click();
    await window.treeRow(/^zookeeper.*127/).waitFor({ state: 'detached' });
    await window.press(window.treeRow(host), 'Detach Inspector');
    await attached.locator('[data-lock="lock:order"]').waitFor({ state: 'detached' });
    await attached.locator('[data-action=attach]').click();
    await window.pick(`redis://${host}`);
    await attached.locator('[data-lock="lock:order"]').waitFor();
    await attached.locator('[data-action=stop]').click();
    await window.inspector('attach', 'stopped');

    await window.command('Distributed Lab: Forget a Server…', `redis://${host}`);
    await window.status('Removed the server').waitFor();
    await window.command('Distributed Lab: Inspect a Server…');
    await editor.reply('Enter a server URL…', `redis://${host}`);
    await editor.prompt.locator('input[type=password]').press('Escape');
  });

  it('opens the lab for a warning; Stop Servers stops the lab and asks before discarding the sandbox', async () => {
    await window.status('Sandbox').click();
    await redisCli(redisUrl, 'DEL', 'lock:order');
    await page.locator('[data-warning=released-by-non-owner] [data-action=learn]').click();
    await window.status(/Redis lock · A long pause · ready/).waitFor();
    await window.command('Distributed Lab: Stop Servers');
    await editor.stopDialog.getByRole('button', { name: 'Cancel' }).click();
    await window.lab.waitFor({ state: 'hidden' });
    assert.equal(await redisCli(redisUrl, 'GET', 'kept'), 'yes');
  });

  it('stops its servers when the window reloads, and restores the panel', async () => {
    await window.command('Distributed Lab: Open Inspector');
    await window.page.locator('.tab.active', { hasText: /^Inspector$/ }).waitFor();
    await changeSettings({ 'distributedLab.sandbox.servers': ['redis'] });
    const processes = await inspectorProcesses();
    assert.ok(processes.some(({ command }) => command.includes('redis-server')));
    await window.reload();
    await untilNone('sandbox processes', 60_000, () => stillRunning(processes));
    await window.tab(/^Inspector$/).click();
    await window.inspector('sandbox', 'stopped');
  });

  it('starts for a launch configuration, and counts down the lease at a breakpoint', async () => {
    await window.command('Debug: Start Debugging');
    page = await window.inspector('sandbox');
    await window.page.locator('.codicon-debug-stackframe').first().waitFor();
    const first = await editor.note('redis.set', /^holds lock:x, .* left$/);
    await editor.note('redis.set', new RegExp(`^(?!${first})holds lock:x, .* left$`));
    await window.screenshot('inspector-breakpoint');
    // After the window reloads, the sandbox has the same Redis URL but none of the old data.
    assert.equal(await redisCli(redisUrl, 'EXISTS', 'kept'), '0');
  });

  it('expires a lock manually and lists the warning in Problems until it is dismissed', async () => {
    const lock = page.locator('[data-lock="lock:x"]');
    await lock.locator('[data-action=expire]').click();
    await lock.waitFor({ state: 'detached' });
    assert.equal(await redisCli(redisUrl, 'EXISTS', 'lock:x'), '0');
    // The debug toolbar can be missing if a session starts while a busy window is still loading.
    await window.command('Debug: Continue');
    await window.page.locator('.codicon-debug-stackframe').first().waitFor({ state: 'detached' });
    await window.command('Problems: Focus on Problems View');
    const problem = window.page.locator('.markers-panel .monaco-list-row', { hasText: 'expired-while-held' });
    await problem.waitFor();
    await window.screenshot('inspector-problems');
    await page.locator('.headline', { hasText: 'lock:x' }).getByRole('button', { name: 'Details' }).click();
    await page.locator('[data-warning=expired-while-held] [data-action=dismiss]').click();
    await problem.waitFor({ state: 'detached' });
  });

  itInFullSuite('moves aside when a preview opens over it', async () => {
    await window.clear();
    await window.command('Distributed Lab: Open Inspector');
    await window.inspector('sandbox');
    await window.openView();
    await window.press(window.labRow('Redis lock'), 'Open Guide');
    await window.page.locator('.tab.active', { hasText: 'guide.md' }).waitFor();
    await window.page.locator('.tab.active', { hasText: 'Inspector' }).waitFor();
    // A page can take the focus when it finishes loading, which would close the next test's command palette.
    const preview = window.page.frameLocator('iframe.webview[src*="markdown"]').frameLocator('#active-frame');
    await preview.getByRole('heading', { name: 'Redis lock', exact: true }).waitFor();
    await window.inspector('sandbox');
  });

  it('stops the sandbox after confirmation and leaves no processes running', async () => {
    const processes = await inspectorProcesses();
    assert.ok(processes.length >= 2);
    await editor.stop();
    await untilNone('sandbox processes', 30_000, () => stillRunning(processes));
  });
});
