import assert from 'node:assert/strict';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Locator } from 'playwright-core';
import { testsFolder } from '../../src/break-my-service/setup/service-file/saved-tests.ts';
import { defaultAppFile } from '../../src/break-my-service/setup/service-file/schema.ts';
import { startMock } from '../support/app/guarded-program.ts';
import { open, theServer } from '../support/editor/editor.ts';
import { installExtension } from '../support/editor/test-extension.ts';
import type { Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { type Running, stillRunning, treeOf, untilNone } from '../support/processes.ts';

/** The service waits while this file exists. It is outside the project, of which the service sees only a copy. */
const gate = join(tmpdir(), `service-gate-${process.pid}`);

const server = `import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import pg from '${import.meta.resolve('pg')}';
import { sell } from './sell.mjs';

while (existsSync(${JSON.stringify(gate)})) await delay(50);
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await db.query('SELECT 1');
createServer(async (request, response) => {
  await sell(db);
  response.writeHead(201).end();
}).listen(process.env.PORT, '127.0.0.1');
`;

const sell = `export async function sell(db) {
  const { rows } = await db.query('SELECT stock FROM product');
  await db.query('UPDATE product SET stock = $1', [rows[0].stock - 1]);
}
`;

/** Keeps the Test Explorer's own save of sell.mjs in progress for longer than the service takes to start. */
const slowFormatter = `exports.activate = () => {
  require('vscode').languages.registerDocumentFormattingEditProvider({ pattern: '**/sell.mjs' }, {
    provideDocumentFormattingEdits: () => new Promise((resolve) => setTimeout(resolve, 4000, [])),
  });
};`;

const config = {
  start: [process.execPath, 'server.mjs'],
  prepare: [{ sql: 'schema.sql' }],
  faults: ['pause'],
  settle: '0ms',
  scenarios: {
    'two sales': {
      together: [{ send: 'POST /sales' }, { send: 'POST /sales' }],
      noRows: { 'every sale counts': `SELECT stock FROM product WHERE stock <> 10 - \${count.2xx}` },
    },
  },
};

// The tests share a window and run in order. The window is their own, because the last test closes it.
describe('Break My Service in VS Code', function () {
  this.timeout(240_000);
  let window: Window;
  let folder: string;
  const breakService = (...answers: string[]): Promise<void> =>
    window.command('Distributed Lab: Break My Service', ...answers);
  const problems = (): Locator => window.page.locator('.markers-panel .monaco-list-row[aria-level="2"]');

  async function sessionProcesses(): Promise<Running[]> {
    const all = (await theServer()).processes();
    return all.filter(({ command }) => command.includes('app-process.mjs')).flatMap(({ pid }) => treeOf(pid));
  }

  /** Starts a search whose service waits until the gate is deleted. Returns all processes of the session. */
  async function startBlocked(...answers: string[]): Promise<Running[]> {
    await writeFile(gate, '');
    await breakService(...answers);
    await untilNone('services that have not started', 60_000, async () =>
      (await sessionProcesses()).some(({ command }) => command.endsWith('server.mjs')) ? [] : ['A'],
    );
    return sessionProcesses();
  }

  /** Runs a search with only the service's log open, and calls `change` while the search is running. */
  async function searchWhile(change: () => Promise<void>): Promise<void> {
    await window.clear();
    await window.treeRow('service.log').click();
    await window.line('first entry').waitFor();
    await startBlocked();
    await change();
    await rm(gate);
    await window.frameWith('Found after');
  }

  before(async () => {
    folder = (await theServer()).folder('service');
    await installExtension(await theServer(), 'test.formatter', slowFormatter, ['workspaceContains:sell.mjs']);
    window = await open(folder, {
      '.vscode/settings.json': JSON.stringify({
        '[javascript]': { 'editor.formatOnSave': true, 'editor.defaultFormatter': 'test.formatter' },
      }),
      'server.mjs': server,
      'sell.mjs': sell,
      'schema.sql': 'CREATE TABLE product AS SELECT 10 AS stock;',
      'demo.sql': 'CREATE TABLE product AS SELECT 99 AS stock;',
      'service.log': 'first entry',
      'package.json': '{ "main": "server.mjs", "dependencies": { "pg": "8" } }',
      'tsconfig.app.json': '{}',
    });
  });

  after(async () => {
    await rm(gate, { force: true });
    await window.close();
    await (await theServer()).setSettings({});
  });

  it('offers to create a service file, asks for its dump, and reports each mistake once at its line', async () => {
    await breakService();
    await window.message('no service file').getByRole('button', { name: 'Create a Service File' }).click();
    await window.row('schema.sql').waitFor();
    await window.screenshot('service-file-choice');
    await window.pick('demo.sql');
    await window.line('"start": "node server.mjs"').waitFor();
    await window.line('"sql": "demo.sql"').waitFor();
    await window.page.keyboard.press('Control+Shift+m');
    const valid = JSON.stringify(
      { root: '..', env: { PORT: `\${port}`, DATABASE_URL: `\${postgres.url}` }, ...config },
      null,
      2,
    );
    for (const [from, to, expected] of [
      ['"env"', '"environment"', /environment is not allowed.*Ln 4,/],
      ['postgres.url', 'postgres.uri', /postgres\.uri.* is not defined.*Ln 6,/],
    ] as const) {
      await window.replaceText('app.json', `// A comment\n${valid.replace(from, to)}`);
      await problems().filter({ hasText: expected }).waitFor();
      await problems().nth(1).waitFor({ state: 'detached' });
    }
    await window.screenshot('service-file');
  });

  it('saves the file, and shows the finding with its rows and source line', async () => {
    await window.replaceText('app.json', JSON.stringify(config, null, 2));
    await window.page.locator('.editor-actions').getByRole('button', { name: 'Break My Service' }).click();
    await window.tab('Distributed Lab').waitFor({ timeout: 120_000 });
    await window.tab('sell.mjs').waitFor();
    const panel = await window.panel();
    assert.equal(await panel.locator('.verdict.violated .evidence td').innerText(), '9');
    assert.equal(await panel.locator('.sequence .row', { hasText: '→ stock = 10' }).count(), 2);
    await problems()
      .filter({ hasText: /every sale counts.*Learn the fix.*Ln 2,/s })
      .waitFor();
    await window.screenshot('service-finding');
  });

  it('replays a case from the gutter, and returns to the finding', async () => {
    await window.page.keyboard.press('Control+j');
    const faultCase = window.page.locator('.monaco-hover a[data-href*=replayServiceCase]').first();
    await window.insist(() => window.line('UPDATE product').getByText('await').hover(), faultCase);
    await window.screenshot('service-gutter');
    await faultCase.click();
    const panel = await window.panel();
    await panel.getByText('Replay of one fault case').waitFor();
    await panel.getByRole('button', { name: 'two sales' }).click();
    await panel.getByText('Found after').waitFor();
  });

  itInFullSuite('does not replace an editor that the user typed in during the search', async () => {
    await searchWhile(() => window.replaceText('service.log', 'second entry'));
    assert.equal(await window.tab('sell.mjs').count(), 0);
  });

  itInFullSuite('opens the source line although VS Code saved a setting during the search', async () => {
    await searchWhile(async () => {
      await window.command('View: Toggle Control Characters');
      await (await theServer()).untilSetting('editor.renderControlCharacters', false);
    });
    await window.line('function sell(db)').waitFor();
  });

  itInFullSuite('opens the source line although an open file changed on disk during the search', async () => {
    await searchWhile(async () => {
      await writeFile(join(folder, 'service.log'), 'second entry');
      await window.line('second entry').waitFor();
    });
    await window.line('function sell(db)').waitFor();
  });

  it('opens the lab that teaches the fix from the panel and from the Problems view', async () => {
    const panel = await window.panel();
    await window.command('Problems: Focus on Problems View');
    for (const place of [panel, problems()]) {
      await place.getByText('Learn the fix in a lab').first().click();
      await panel.locator('h1', { hasText: 'Locks and database transactions' }).waitFor();
      await window.lab.filter({ hasText: / · ready$/ }).waitFor();
      await window.command('Distributed Lab: Show Last Service Result');
      await panel.locator('.evidence').waitFor();
      await window.line('function sell(db)').waitFor();
    }
  });

  it('replays the regression test, which fails until the code is fixed, and reports a damaged test', async () => {
    await writeFile(join(folder, testsFolder, 'damaged.json'), '{ "format": 1,');
    await window.command('Testing: Focus on Test Explorer View');
    const row = (hasText: string): Locator =>
      window.page.locator('.test-explorer .monaco-list-row', { hasText }).first();
    await window.expand(row('damaged.json'));
    assert.equal(await row('Distributed Lab').count(), 0, "a service's workspace should list no labs");
    await row('damaged.json:1:').waitFor();
    const test = row('two sales: every sale counts');
    await window.press(test, /^Run Test/);
    await test.locator('.codicon-testing-failed-icon').waitFor();
    await window.frameWith('Replay of one regression test');
    await window.screenshot('service-test');
    await window.replaceText('sell.mjs', sell.replace("$1', [rows[0].stock - 1]", "stock - 1'"));
    await window.press(test, /^Run Test/);
    await test.locator('.codicon-testing-passed-icon').waitFor();
    await (await window.panel()).locator('.verdict.holds').waitFor();
  });

  it('marks a pass as stale after an edit or a canceled search', async () => {
    const stale = async (): Promise<Locator> => (await window.panel()).locator('.verdict .result-notice.stale');
    await breakService();
    const panel = await window.frameWith('The search found no failure');
    await window.message('Break My Service').waitFor({ state: 'detached' });
    await window.screenshot('service-pass');
    assert.equal(await (await stale()).count(), 0);
    await startBlocked();
    await window.message('Break My Service').getByRole('button', { name: 'Cancel' }).click();
    await untilNone('processes of the session', 60_000, sessionProcesses);
    await (await stale()).waitFor();
    await window.screenshot('service-canceled');
    await rm(gate);
    await breakService();
    await (await stale()).waitFor({ state: 'detached', timeout: 120_000 });
    await panel.locator('.verdict.holds').waitFor();
    await writeFile(join(folder, 'schema.sql'), 'CREATE TABLE product AS SELECT 10 AS stock; -- edited');
    await (await stale()).waitFor();
  });

  itInFullSuite("keeps another service file's findings, also after a reload", async () => {
    await window.replaceText('sell.mjs', sell);
    const other = join(folder, 'other.app.json');
    await writeFile(other, JSON.stringify(config).replace('every sale counts', 'no sale is lost'));
    await window.command('Problems: Focus on Problems View');
    await breakService(defaultAppFile);
    await problems().filter({ hasText: 'every sale counts' }).waitFor({ timeout: 120_000 });
    await breakService('other.app.json');
    await window.frameWith('no sale is lost');
    // The view draws only the rows that fit.
    const both = window.page.locator('.markers-panel [aria-level="1"] .monaco-count-badge', { hasText: /^2$/ });
    await both.waitFor();
    await window.page.locator('.test-explorer .codicon-testing-passed-icon.retired').waitFor();
    await window.reload();
    await window.command('Distributed Lab: Show Last Service Result');
    await (await window.panel()).locator('.verdict.violated .result-notice.stale').waitFor();
    await window.command('Problems: Focus on Problems View');
    await both.waitFor();
    await problems().filter({ hasText: '(stale)' }).first().waitFor();
    await window.screenshot('service-reloaded');
    await rm(other);
  });

  itInFullSuite('opens the line of a connection that the sandbox has blocked', async () => {
    using provider = await startMock(join(folder, 'provider.sock'));
    const charge = `await (await import('node:events')).once((await import('node:http2')).connect('http://127.0.0.1:${provider.port}/charges'), 'remoteSettings');`;
    await window.replaceText('sell.mjs', sell.replace('{\n', `{\n  ${charge}\n`));
    await breakService();
    await window.message(/blocked a connection to localhost:\d+ \(.*sell\.mjs:2\)/).waitFor({ timeout: 120_000 });
    await window.line('node:events').waitFor();
    await window.screenshot('service-blocked');
    assert.deepEqual(provider.reached, []);
  });

  itInFullSuite("answers in a provider's place, and accepts the guessed reply from the service file", async () => {
    using provider = await startMock(join(folder, 'provider.sock'));
    const file = join(folder, defaultAppFile);
    const original = await readFile(file, 'utf8');
    const charge = `await fetch('https://localhost:${provider.port}/charges', { method: 'POST', body: '{"amount":5}' });`;
    await window.replaceText('sell.mjs', sell.replace('{\n', `{\n  ${charge}\n`));
    await breakService();
    await window.frameWith('guessed the reply to POST /charges');
    await window.screenshot('service-provider');
    await window.page.keyboard.press('Control+Shift+e');
    await window.expand(window.treeRow('.distributed-lab'));
    await window.treeRow(/^app\.json/).click();
    await window.line('"proposed": true').waitFor();
    await window.screenshot('service-guessed-reply');
    await window.lens('Accept this guessed reply', window.message('Accepted 1 guessed reply'));
    assert.doesNotMatch(await readFile(file, 'utf8'), /"proposed": true/);
    assert.deepEqual(provider.reached, []);
    await writeFile(file, original);
  });

  itInFullSuite('refuses to run if a file cannot be saved, and keeps the edit', async () => {
    await window.replaceText('sell.mjs', '// Edited in the editor');
    await writeFile(join(folder, 'sell.mjs'), sell);
    await breakService();
    await window.message('sell.mjs has changes that were not saved').waitFor();
    await window.screenshot('service-unsaved');
    await window.line('Edited in the editor').waitFor();
    assert.deepEqual(await sessionProcesses(), []);
    assert.equal(await readFile(join(folder, 'sell.mjs'), 'utf8'), sell);
  });

  it('adds a sample, and offers to run it', async () => {
    await window.clear();
    await window.command('Distributed Lab: Add a Sample Service…', 'Express shop');
    await window.message('Added shop-express').getByRole('button', { name: 'Find Its Bugs' }).waitFor();
    assert.ok((await readdir(join(folder, 'shop-express'))).includes('buggy.mjs'));
  });

  it('takes a lazy service in a subfolder from a copied curl command to accepted invariants', async () => {
    const [api, file] = [join(folder, 'api'), 'api/lazy.app.json'];
    await mkdir(api);
    await writeFile(join(api, 'lazy.mjs'), server.replace("await db.query('SELECT 1');", ''));
    await writeFile(join(api, 'sell.mjs'), sell);
    await writeFile(join(api, 'schema.sql'), await readFile(join(folder, 'schema.sql')));
    await writeFile(
      join(folder, file),
      JSON.stringify({ ...config, start: [process.execPath, 'lazy.mjs'], scenarios: {} }, null, 2),
    );
    await window.clear();
    const curl = "curl 'http://shop.test/sales' \\\n  -X POST -H 'Authorization: Bearer made-up'";
    await window.page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(curl)})`);
    await window.command('Distributed Lab: Test a Request from curl or .http…', 'POST /sales', file);
    await window.message('which Git ignores').getByRole('button', { name: 'Run Scenario' }).click();
    assert.doesNotMatch(await readFile(join(folder, file), 'utf8'), /made-up/);

    await window.line('Cannot find module').waitFor();
    await window.screenshot('service-failed-start');
    await window
      .message(/exited with code 1.*runs from api/)
      .getByRole('button', { name: 'Add and Run Again' })
      .click();
    await window.frameWith('Found after');
    await window.line('function sell(db)').waitFor();

    await window.command('Distributed Lab: Review Proposed Invariants…', file);
    await window.page.locator('.quick-input-widget').getByRole('button', { name: 'OK' }).click();
    await window.message('now fails the test').waitFor();
    const { root, scenarios } = JSON.parse(await readFile(join(folder, file), 'utf8'));
    assert.deepEqual([root, Object.keys(scenarios['POST /sales twice'])], ['.', ['together', 'noRows']]);
    await window.command('Testing: Focus on Test Explorer View');
    await window.page.locator('.test-explorer .monaco-list-row', { hasText: 'POST /sales twice' }).waitFor();
  });

  it('leaves nothing running after Cancel, or after the window closes', async () => {
    await window.clear();
    const cancel = (): Promise<void> =>
      window.message('Break My Service').getByRole('button', { name: 'Cancel' }).click();
    for (const stop of [cancel, (): Promise<void> => window.close()]) {
      const started = await startBlocked(defaultAppFile);
      await stop();
      await untilNone('processes of the session', 60_000, () => stillRunning(started));
    }
  });
});
