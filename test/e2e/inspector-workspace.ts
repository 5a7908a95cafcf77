/** A workspace with ordinary programs that hold locks and block one another until they are stopped. */
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { open, theServer } from '../support/editor/editor.ts';
import { InspectorEditor } from '../support/editor/inspector-editor.ts';
import type { Window } from '../support/editor/vscode.ts';

export const orderProgram = `import Redis from 'ioredis';
import pg from 'pg';
import { setTimeout as sleep } from 'node:timers/promises';

const redis = new Redis(process.env.REDIS_URL);
const db = new pg.Client(process.env.DATABASE_URL);
await db.connect();

const nx = ['token-' + process.pid, 'EX', 900, 'NX'];
while (!(await redis.set('lock:order', ...nx))) {
  await sleep(200);
}
await db.query('BEGIN');
await db.query('UPDATE stock SET n = 0');
`;

const pausedProgram = `import Redis from 'ioredis';

const redis = new Redis(process.argv[2]);
const nx = ['token', 'EX', 900, 'NX'];
await redis.set('lock:x', ...nx);
debugger;
await redis.del('lock:x');
await redis.quit();
`;

/**
 * A shell script that starts the clients. Its background jobs exit when the script exits, so no process is left running
 * after the test.
 */
const clients = `
wait_for() { until [ -e "$1" ]; do kill -0 $$ || exit; sleep 0.2; done; }
(echo 'SET lock:order private-token NX EX 900'; wait_for release; echo 'DEL lock:order') | redis-cli -u "$REDIS_URL" &
(echo 'CREATE TABLE stock AS SELECT 1 AS n; BEGIN; UPDATE stock SET n = 2;'; wait_for never) | psql "$DATABASE_URL" &
wait_for order
'${process.execPath}' order.mjs
`;

const launch = {
  name: 'paused',
  type: 'node',
  request: 'launch',
  runtimeExecutable: process.execPath,
  program: `\${workspaceFolder}/paused.mjs`,
  args: [`\${command:distributedLab.redisUrl}`],
  env: { DISTRIBUTED_LAB_SANDBOX: 'true' },
  internalConsoleOptions: 'neverOpen',
};

/**
 * Opens the test workspace. The workspace's `clients.sh` script starts redis-cli and psql. To make the script start
 * order.mjs, create a file named `order`. To make it release the lock, create a file named `release`.
 */
export async function openInspectorWorkspace(name: string, settings: object = {}): Promise<[Window, string]> {
  const server = await theServer();
  const folder = server.folder(name);
  await server.fill(folder, {
    'order.mjs': orderProgram,
    'paused.mjs': pausedProgram,
    'clients.sh': clients,
    '.vscode/launch.json': JSON.stringify({ version: '0.2.0', configurations: [launch] }),
    '.vscode/settings.json': JSON.stringify(settings),
  });
  await mkdir(join(folder, 'node_modules'));
  for (const driver of ['node_modules/ioredis', 'node_modules/pg'])
    await symlink(join(root, driver), join(folder, driver));
  return [await open(folder), folder];
}

/**
 * Runs the programs in a sandbox terminal. When this function returns, order.mjs holds `lock:order` and is blocked by
 * the psql transaction.
 */
export async function checkTerminalClients(window: Window, folder: string): Promise<void> {
  const page = await window.inspector('sandbox');
  await new InspectorEditor(window).runInTerminal('sh clients.sh');
  const lock = page.locator('[data-lock="lock:order"]');
  await lock.locator('.holders', { hasText: 'redis-cli' }).waitFor();
  await page.getByRole('tab', { name: 'Transactions' }).click();
  await page
    .locator('[data-transaction][data-state=idle-in-transaction]', { hasText: /psql.*UPDATE stock/s })
    .waitFor();
  await page.locator('#tab-overview').click();
  await window.command('View: Toggle Panel Visibility');
  await page.getByRole('tab', { name: 'Overview' }).waitFor();

  await writeFile(join(folder, 'order'), '');
  await lock.locator('.waiters', { hasText: 'order.mjs' }).waitFor();
  await page.locator('[data-party][data-depth="0"]', { hasText: 'redis-cli' }).waitFor();
  await page.locator('.headline', { hasText: 'holds Redis lock lock:order and blocks 1 waiter' }).waitFor();

  await writeFile(join(folder, 'release'), '');
  await lock.locator('.holders', { hasText: 'order.mjs' }).waitFor();
  await page.locator('[data-party][data-depth="0"]', { hasText: 'psql' }).waitFor();
  await page.locator('[data-party][data-depth="1"]', { hasText: /order\.mjs.*waits for a row in stock/s }).waitFor();
}
