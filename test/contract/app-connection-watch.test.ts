import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import fc from 'fast-check';
import { ConnectionWatch } from '../../src/break-my-service/isolation/connection-watch.ts';
import { Program } from '../../src/break-my-service/system/program.ts';
import { parseLsof, parseProcTable, socketSource } from '../../src/common/platform/processes/tcp-sockets.ts';
import { listenOnLoopback } from '../../src/servers/network/listen.ts';
import { resolved } from '../support/app/fixture-service.ts';
import { scratchFolder } from '../support/scratch-folder.ts';

const app = { config: resolved(), servers: ['postgres'] };
const messages = (watch) => watch.notes.map(({ en }) => en);

/** Connects to its own server, and then has a child process connect to the ports in its arguments. */
const client = `
const own = net.createServer().listen(0, '127.0.0.1', () => net.connect(own.address().port, '127.0.0.1', () => {
  const code = 'for (const port of process.argv.slice(1)) net.connect(port, "127.0.0.1")';
  child_process.spawn(process.execPath, ['-e', code, ...process.argv.slice(1)]);
}));`;

describe("the watch on a program's connections", function () {
  this.timeout(60_000);
  const folder = scratchFolder();

  async function withClient(configuredOf, source, use) {
    const servers = [createServer(), createServer()];
    const [sandbox, other] = await Promise.all(
      servers.map(async (one) => ({ host: '127.0.0.1', port: await listenOnLoopback(one) })),
    );
    const connected = Promise.all(servers.map((server) => once(server, 'connection')));
    const watch = new ConnectionWatch(app, configuredOf(other), folder.path('.'), source);
    const argv = [process.execPath, '-e', client, String(sandbox.port), String(other.port)];
    const program = watch.watch(() => new Program({ argv, cwd: '.', env: process.env }, () => {}), [sandbox]);
    try {
      await Promise.race([connected, program.ended]);
      await use(watch, other, program);
    } finally {
      await Promise.all([watch.close(), program.kill()]);
      for (const server of servers) server.close();
    }
  }

  it("names a child process's connections, except those to the sandbox and to the program itself", () =>
    withClient(
      () => [],
      socketSource(),
      async (watch, { port }) => {
        await watch.check();
        assert.deepEqual(messages(watch), [`Connections to 127.0.0.1:${port} received no faults.`]);
      },
    ));

  it('kills a program that connects to a server from its configuration', () =>
    withClient(
      ({ port }) => [{ kind: 'redis', host: 'localhost', port, setting: 'CACHE', place: '.env.prod:3' }],
      socketSource(),
      async (watch, _, program) => {
        await assert.rejects(watch.check(), { code: 'app-not-connected', message: /matches CACHE in \.env\.prod:3/ });
        assert.match((await program.ended).en, /killed/);
      },
    ));

  it('says so if the system does not reveal the connections', () =>
    withClient(
      () => [],
      { socketsOf: () => Promise.reject(new Error('no lsof')) },
      async (watch) => {
        await watch.check();
        assert.match(messages(watch).join(), /could not all be observed/);
      },
    ));

  it('recognizes a database by its port', () => {
    const sockets = [{ localPort: 1, remote: { host: '192.0.2.1', port: 3306 } }];
    const source = { socketsOf: async ([leader]) => new Map([[leader, sockets]]) };
    return withClient(
      () => [],
      source,
      (watch) => assert.rejects(watch.check(), /MySQL at 192\.0\.2\.1:3306/),
    );
  });

  it('reads the formats of Linux and lsof', () => {
    const port = fc.integer({ min: 1, max: 65535 });
    const hex = (value, width) => value.toString(16).toUpperCase().padStart(width, '0');
    const property = fc.property(fc.ipV4(), port, port, fc.boolean(), (host, localPort, port, isMapped) => {
      const socket = { localPort, remote: { host, port } };
      const bytes = host
        .split('.')
        .reverse()
        .map((byte) => hex(Number(byte), 2));
      const address = (isMapped ? '0000000000000000FFFF0000' : '') + bytes.join('');
      const row = `  12: ${address}:${hex(localPort, 4)} ${address}:${hex(port, 4)} 01 0:0 00:0 00   501    0 77 1 0`;
      assert.deepEqual(
        parseProcTable(row, () => true),
        new Map([['77', socket]]),
      );
      const name = isMapped ? `[::ffff:${host}]` : host;
      assert.deepEqual(parseLsof(`p5\ng4\ncnode\nf9\nn*:80\nf10\nn${name}:${localPort}->${name}:${port}\n`), [
        { group: 4, program: 'node', localPort: 80, remote: undefined },
        { group: 4, program: 'node', ...socket },
      ]);
    });
    fc.assert(property, { seed: 64 });
  });
});
