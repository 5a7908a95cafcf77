/** The Node and Python hooks, on connections that are too brief for a sample. */
import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { ConnectionWatch } from '../../src/break-my-service/isolation/connection-watch.ts';
import { startProgram } from '../../src/break-my-service/system/start-program.ts';
import { SourceLines } from '../../src/inspector/origins/source-lines.ts';
import { listenOnLoopback } from '../../src/servers/network/listen.ts';
import { resolved } from '../support/app/fixture-service.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

const programs = {
  Node: (port) => [process.execPath, '-e', `net.connect(${port}, '127.0.0.1').end('write')`],
  Python: (port) => ['python3', '-c', `import socket; socket.create_connection(('127.0.0.1', ${port})).send(b'write')`],
};

describe('the connection hooks', function () {
  this.timeout(60_000);
  const folder = scratchFolder();

  /** Runs a program to its end, with no help from the system's tables. */
  async function run(argvOf, isConfigured) {
    const received = [];
    const server = createServer((socket) => socket.on('data', (data) => received.push(String(data))));
    const address = { host: '127.0.0.1', port: await listenOnLoopback(server) };
    const sourceLines = await SourceLines.open({ cache: folder.path('cache') });
    const configured = isConfigured ? [{ kind: 'redis', ...address }] : [];
    const blind = { socketsOf: async () => new Map(), listenerOn: async () => undefined };
    const connections = new ConnectionWatch({ config: resolved(), servers: [] }, configured, folder.path('.'), blind);
    const launch = { argv: argvOf(address.port), cwd: '.', env: process.env };
    await startProgram({ sourceLines, isolation: { connections } }, launch, new Map(), () => {}).ended;
    const error = await connections.check().catch((thrown) => thrown);
    await Promise.all([connections.close(), sourceLines.close(), new Promise((resolve) => server.close(resolve))]);
    return { received, error, port: address.port, notes: connections.notes.map(({ en }) => en) };
  }

  for (const [language, argvOf] of Object.entries(programs)) {
    it(`report a connection from ${language}`, async () => {
      const { received, error, port, notes } = await run(argvOf, false);
      assert.deepEqual([received, error], [['write'], undefined]);
      assert.deepEqual(notes, [`Connections to 127.0.0.1:${port} received no faults.`]);
    });

    it(`keep ${language} from writing to a known outside server`, async () => {
      const { received, error } = await run(argvOf, true);
      assert.deepEqual(received, []);
      assert.match(error.message, /^The service tried to connect to Redis at .* was blocked/);
    });
  }
});
