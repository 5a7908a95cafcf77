/** Checks that the editor's Python interpreter, proxy and workspace folder reach the lab process. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { run } from '../../scripts/setup/run-command.ts';
import { CodeServer } from '../support/editor/code-server.ts';
import { installExtension } from '../support/editor/test-extension.ts';
import { launchChromium, Window } from '../support/editor/vscode.ts';
import { itInFullSuite } from '../support/full-suite.ts';

/** Installs a stand-in for the Python extension that always selects `interpreter`. */
async function installPythonExtension(server: CodeServer, interpreter: string): Promise<void> {
  const code = `exports.activate = () => ({ environments: { getActiveEnvironmentPath: () => (${JSON.stringify({ path: interpreter })}) } });`;
  await installExtension(server, 'ms-python.python', code);
}

describe('toolchains in the editor', function () {
  this.timeout(600_000);

  itInFullSuite('use the selected Python, a history folder in the workspace, and http.proxy', async () => {
    await using cleanup = new AsyncDisposableStack();
    // This server acts as both the proxy and the Maven mirror. The server listens on 127.0.0.2 because requests to
    // 127.0.0.1 would bypass the proxy.
    const proxy = createServer(({ headers }, response) =>
      response.writeHead(headers['proxy-authorization'] ? 502 : 404).end(),
    );
    await once(cleanup.use(proxy).listen(0, '127.0.0.2'), 'listening');
    const address = `127.0.0.2:${(proxy.address() as AddressInfo).port}`;
    const { env } = process;
    process.env = { ...env, DISTRIBUTED_LAB_MAVEN: `http://${address}` };
    const server = await CodeServer.start({
      settings: { 'http.proxy': `http://me:s3cret@${address}`, 'distributedLab.historyFolder': 'runs' },
      files: {
        '.distributed-lab/redis-lock.PY': 'import os, sys\nsys.exit("Running in " + os.path.basename(sys.prefix))\n',
      },
    }).finally(() => {
      process.env = env;
    });
    cleanup.defer(() => server.close());
    await run('python3', ['-m', 'venv', '--without-pip', '.venv', 'selected'], { cwd: server.workspace });
    await installPythonExtension(server, join(server.workspace, 'selected/bin/python'));
    const window = await Window.open(cleanup.use(await launchChromium()), server.url);
    await window.ready();
    await window.openView();
    await window.press(window.labRow('Redis lock'), 'Open Exercise');
    await window.tab('redis-lock.PY').waitFor();

    await window.command('Distributed Lab: Run Scene on My Code');
    await window.frameWith('Running in selected');
    assert.match((await readdir(join(server.workspace, 'runs'))).join(), /\.jsonl/);

    await writeFile(join(server.workspace, '.distributed-lab/redis-lock.java'), 'import java.sql.*;\nclass Lock {}\n');
    await window.command('Distributed Lab: Run Scene on My Code');
    assert.doesNotMatch(await window.message(/through the proxy.*502/).innerText(), /s3cret/);
  });
});
