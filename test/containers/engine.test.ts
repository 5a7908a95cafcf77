/** Tests container engines at addresses other than the default socket. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheFolder } from '../../src/common/platform/files/cache-folder.ts';
import { sweep } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { DockerApi } from '../../src/servers/runtimes/containers/docker-api.ts';
import { findPublishedHost } from '../../src/servers/runtimes/containers/published-host.ts';
import type { Having } from '../contract/support/owner.ts';
import { containersOf, isLoopback, listening } from '../contract/support/system-probes.ts';
import { untilNone } from '../support/processes.ts';

describe('a container engine at a custom address', () => {
  it('runs containers over TCP, which are swept after their owner is killed', async () => {
    const relay = createServer((client) => {
      const engine = connect('/var/run/docker.sock');
      client.on('error', () => engine.destroy()).pipe(engine);
      engine.on('error', () => client.destroy()).pipe(client);
    });
    relay.listen({ host: '127.0.0.1', port: 0 });
    await once(relay, 'listening');
    const { port } = relay.address() as { port: number };
    const env = { ...process.env, DOCKER_HOST: `tcp://127.0.0.1:${port}` };
    const owner = fork(join(import.meta.dirname, '../contract/support/owner.ts'), ['containers', 'redis'], { env });
    const [resources] = (await once(owner, 'message', { signal: AbortSignal.timeout(40_000) })) as [Having];
    const published = listening().filter((socket) => resources.ports.includes(socket.port));
    assert.ok(published.length > 0 && published.every(isLoopback));
    const exited = once(owner, 'exit');
    owner.kill('SIGKILL');
    await exited;
    await sweep();
    await untilNone('containers', 2000, () => containersOf(resources.window));
    relay.close();
  });

  it('overrides the Testcontainers configuration and supports a non-ASCII socket path', async () => {
    const home = await mkdtemp(join(tmpdir(), '小明 的-'));
    const socket = join(home, 'docker.sock');
    await symlink('/var/run/docker.sock', socket);
    await writeFile(join(home, '.testcontainers.properties'), 'tc.host=tcp://127.0.0.1:9\n');
    const env = { ...process.env, HOME: home, DISTRIBUTED_LAB_CACHE: cacheFolder(), DOCKER_HOST: `unix://${socket}` };
    const owner = fork(join(import.meta.dirname, '../contract/support/owner.ts'), ['containers', 'redis'], { env });
    const [resources] = (await once(owner, 'message', { signal: AbortSignal.timeout(40_000) })) as [Having];
    assert.equal((await containersOf(resources.window)).length, 1);
    const exited = once(owner, 'exit');
    owner.kill('SIGKILL');
    await exited;
    await sweep();
    await untilNone('containers', 2000, () => containersOf(resources.window));
    await rm(home, { recursive: true });
  });

  it('publishes ports on its own host if it is remote, and on loopback otherwise', async () => {
    const remote = await findPublishedHost(new DockerApi('tcp://engine.example:2375'));
    assert.deepEqual(remote, { host: 'engine.example', publishAt: undefined });
    for (const address of ['tcp://127.0.0.1:2375', 'tcp://localhost:2375', 'tcp://[::1]:2375']) {
      assert.deepEqual(
        await findPublishedHost(new DockerApi(address)),
        { host: '127.0.0.1', publishAt: '127.0.0.1' },
        address,
      );
    }
  });
});
