/** Checks every kind of server. The test is in this suite because it needs RabbitMQ. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { condaFolder } from '../../scripts/setup/conda-servers.ts';
import { allKinds } from '../../src/common/servers/server-kinds.ts';
import { processes, type Running, untilNone } from '../support/processes.ts';

const program = join(import.meta.dirname, '../support/servers/idle-servers.ts');
const isRoot = process.getuid?.() === 0;

function networkOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`);
  } catch {
    // The process has exited, or belongs to another user.
    return undefined;
  }
}

describe('every kind of local server', function () {
  this.timeout(900_000);

  it('listens only on loopback for two minutes, and leaves no process', async () => {
    // A network namespace keeps a faulty listener off the machine's interfaces, and identifies detached daemons. The
    // second address tempts a server that looks for a public one. The holder keeps the namespace until its input ends.
    const setup = 'ip link set lo up && ip address add 192.0.2.1/32 dev lo && echo ready && exec cat';
    const asUser = isRoot ? [] : ['--map-current-user', '--keep-caps'];
    const holder = spawn('unshare', ['--net', ...asUser, 'sh', '-c', setup], { stdio: ['pipe', 'pipe', 'inherit'] });
    await once(holder.stdout, 'readable');
    assert.ok(holder.stdout.read(), 'This test needs unshare, iproute2 and permission to create a network namespace.');
    const network = networkOf(holder.pid);
    assert.ok(network && network !== networkOf(process.pid));
    const leftovers = (): Running[] =>
      processes().filter(({ pid }) => pid !== holder.pid && networkOf(pid) === network);
    try {
      const enter = [`--target=${holder.pid}`, '--net', ...(isRoot ? [] : ['--user', '--preserve-credentials'])];
      const env = { ...process.env, PATH: [process.env.PATH, join(condaFolder('mysql'), 'bin')].join(delimiter) };
      const { stdout } = await promisify(execFile)('nsenter', [...enter, process.execPath, program, '120000'], {
        env,
        timeout: 840_000,
      });
      const { servers, listeners } = JSON.parse(stdout);
      assert.deepEqual([...new Set(servers.map(({ kind }) => kind))], allKinds);
      assert.deepEqual(
        servers.filter(({ isListening, version }) => !isListening || version.endsWith('-MariaDB')),
        [],
      );
      assert.deepEqual(
        listeners.filter(([socket]) => !/^\w+ (127\.|\[::1\]|\[::ffff:127\.)/.test(socket)),
        [],
      );
      await untilNone('processes of the servers', 10_000, leftovers);
    } finally {
      for (const { pid } of leftovers()) process.kill(pid, 'SIGKILL');
      holder.stdin.end();
    }
  });
});
