import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import fc from 'fast-check';
import { readStat } from '../../../src/common/platform/processes/procfs.ts';
import { ClientIdentifier } from '../../../src/inspector/origins/client-identifier.ts';
import { ClientNames } from '../../../src/inspector/origins/client-names.ts';
import { portPair } from '../../../src/inspector/origins/process-table.ts';
import { programName } from '../../../src/inspector/origins/program-name.ts';
import { parseProcNet } from '../../../src/inspector/origins/socket-owners-linux.ts';
import {
  parseLsof,
  parseNetstat,
  splitWindowsCommandLine,
} from '../../../src/inspector/origins/socket-owners-macos-windows.ts';
import { untilNone } from '../../support/processes.ts';

const context = { now: () => 0, retire: () => true };

describe('client identification', () => {
  it('groups the connections of real processes @posix', async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const code = `for (let i = 0; i < 20; i++) net.connect(${port}, '127.0.0.1').write(String(process.pid))`;
    const programs = [0, 1].map(() => spawn(process.execPath, ['-e', code, 'secret.js']));
    const sockets: Socket[] = [];
    try {
      for await (const [socket] of on(server, 'connection')) if (sockets.push(socket) === 40) break;
      const pids = await Promise.all(sockets.map(async (socket) => Number((await once(socket, 'data'))[0])));
      const identifier = new ClientIdentifier(context, undefined, 30_000);
      const clients = await Promise.all(sockets.map(({ remotePort = 0 }) => identifier.identify(remotePort, port)));
      assert.deepEqual(
        clients.map(({ pid }) => pid),
        pids,
      );
      assert.deepEqual([...new Set(clients)].map(({ id }) => id).sort(), ['node', 'node-2']);
      assert.deepEqual(await identifier.identify(1, port), { id: 'client' });
    } finally {
      for (const socket of sockets) socket.destroy();
      for (const program of programs) program.kill();
      server.close();
    }
  });

  if (process.platform === 'linux')
    it('reuses the name of a process that has exited but has not been reaped', async () => {
      const parent = spawn('sh', ['-c', 'sleep 60 & echo $!; exec sleep 60']);
      try {
        const pid = Number((await once(parent.stdout, 'data'))[0]);
        const names = new ClientNames(context);
        const worker = { started: '', parent: 1, name: 'worker', commandLine: '' };
        names.identityOf({ ...worker, pid });
        process.kill(pid);
        await untilNone('workers', 10_000, () => (/[ZX]/.test(readStat(pid).state) ? [] : [pid]));
        const { id, run } = names.identityOf({ ...worker, pid: process.pid });
        assert.deepEqual([id, run?.number], ['worker', 2]);
      } finally {
        parent.kill();
      }
    });

  it('falls back when the lookup hangs or fails', async () => {
    for (const find of [() => new Promise<void>(() => {}), () => Promise.reject(new Error('failed'))]) {
      const identifier = new ClientIdentifier(context, find, 10);
      assert.deepEqual(
        [await identifier.identify(1, 9), await identifier.identify(2, 9)],
        [{ id: 'client' }, { id: 'client-2' }],
      );
    }
  });

  it('batches lookups and keeps IDs unique when a pid is reused', async () => {
    const names = ['worker', 'worker', 'worker-2'];
    let searches = 0;
    const identifier = new ClientIdentifier(context, async ({ found }) => {
      searches++;
      for (const [i, name] of names.entries()) found(portPair(i, 9), { pid: 7, started: String(i), name });
    });
    const clients = await Promise.all(names.map((_, i) => identifier.identify(i, 9)));
    assert.deepEqual([searches, ...clients.map(({ id }) => id)], [1, 'worker', 'worker-2', 'worker_2']);
  });

  it('names programs without exposing other arguments', () => {
    const cases = {
      '/usr/bin/psql|postgres://u:secret@h/db': 'psql',
      'redis-cli|-a|secret': 'redis-cli',
      '/my tools/node|-r|./setup.js|--inspect|/my app/商店.mjs|secret': '商店.mjs',
      'node|--unknown|secret|app.js': 'node',
      'node|--eval=1|secret': 'node',
      'python3.11|-u|-X|dev|worker.py|secret': 'worker.py',
      'python3|-m|celery|secret': 'celery',
      'python3|-uc|secret.py': 'python3',
      'python3|-|secret': 'python3',
      'java|-Dpassword=secret|-cp|a.jar|--add-opens|a/b=c|com.acme.Shop|secret': 'Shop',
      'java|-jar|target/shop.jar|secret': 'shop.jar',
      'java|@options|com.acme.Shop': 'Shop',
      'java|@options|secret': 'java',
      'java|-jar|shop.jar|--dlab-name=B|secret': 'B',
      'gunicorn: worker redis://h/secret||': 'gunicorn',
    };
    for (const [line, name] of Object.entries(cases)) assert.equal(programName(line.split('|')), name, line);
    assert.equal(programName(['java', '-Dpassword=my', 'secret', 'Shop'], false), 'java');
    assert.equal(
      programName(splitWindowsCommandLine('"C:\\Program Files\\node.exe" "C:\\my app\\a.js" secret')),
      'a.js',
    );
    const printable = fc.property(fc.string({ unit: 'binary-ascii' }), (line) =>
      /^[^\p{C}\s<>]{1,48}$/u.test(programName(splitWindowsCommandLine(`node ${line}`))),
    );
    fc.assert(printable, { seed: 1 });
  });

  it('parses the connection tables of Linux, macOS and Windows', () => {
    const number = fc.integer({ min: 1, max: 65_535 });
    const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0');
    const property = fc.property(number, number, number, fc.string(), (from, to, id, noise) => {
      const expected = [[portPair(from, to), id]];
      for (const host of ['0100007F', '0000000000000000FFFF00000100007F']) {
        const row = `  1: ${host}:${hex(from)} ${host}:${hex(to)} 01 00000000:00000000 00:00000000 00000000  1000  0 ${id} 1`;
        assert.deepEqual(parseProcNet(`${noise}\n${row}\n`), expected);
      }
      assert.deepEqual(parseLsof(`${noise}\np${id}\nf3\nn*:80\nf4\nn127.0.0.1:${from}->127.0.0.1:${to}\n`), expected);
      const row = `  TCP    127.0.0.1:${from}    127.0.0.1:${to}   `;
      assert.deepEqual(parseNetstat(`${noise}\r\n${row} HERGESTELLT   ${id}\r\n${row} WARTEND   0\r\n`), expected);
    });
    fc.assert(property, { seed: 1 });
  });
});
