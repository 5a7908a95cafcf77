/** Tests the platform-specific values for other operating systems. The implementation cites a source for each value. */
import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { accessHint } from '../../../../src/common/platform/executables/install-hints.ts';
import { isAlive, isDead } from '../../../../src/common/platform/processes/process-identity.ts';
import { catalogueOf } from '../../../../src/course/catalogue.ts';
import { platformOptions } from '../../../../src/engine/processes/client-process.ts';
import { forkOptions } from '../../../../src/extension/processes/fork-options.ts';
import { labs } from '../../../../src/labs/index.ts';
import { isOlder } from '../../../../src/servers/core/versions.ts';
import { processSettings } from '../../../../src/servers/postgres/executable.ts';
import { parseEngineAddress } from '../../../../src/servers/runtimes/containers/docker-address.ts';
import { DockerApi } from '../../../../src/servers/runtimes/containers/docker-api.ts';
import { findPublishedHost } from '../../../../src/servers/runtimes/containers/published-host.ts';
import { tooOldFor } from '../../../../src/servers/runtimes/doctor.ts';
import { propertiesOf } from '../../../../src/servers/zookeeper/executable.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';
import { withEnvironment } from '../../../support/with-environment.ts';

/** A stub container engine that returns a fixed `/info` response. */
class StubEngine extends DockerApi {
  readonly #info: object;

  constructor(info: object) {
    super('unix:///var/run/docker.sock');
    this.#info = info;
  }

  override async request(path: string): Promise<{ status: number; body: unknown }> {
    if (path === '/info') return { status: 200, body: this.#info };
    return { status: 200, body: { IPAM: { Config: [{ Gateway: '172.17.0.1' }] } } };
  }
}

describe('a container engine address', () => {
  it('maps npipe:// to a Windows named pipe', () => {
    for (const pipe of ['docker_engine', 'dockerDesktopLinuxEngine']) {
      assert.deepEqual(parseEngineAddress(`npipe:////./pipe/${pipe}`), {
        socketPath: `\\\\.\\pipe\\${pipe}`,
        secure: false,
      });
    }
  });

  it('allows any characters in a socket path', () => {
    const path = '/Users/小明 的/100%/docker.sock';
    assert.deepEqual(parseEngineAddress(`unix://${path}`), { socketPath: path, secure: false });
  });

  it('uses TLS when DOCKER_TLS_VERIFY has any nonempty value', async () => {
    const remote = { host: 'engine.example', port: 2376, secure: true };
    for (const value of ['1', 'true', '0']) {
      const address = await withEnvironment({ DOCKER_TLS_VERIFY: value }, () =>
        parseEngineAddress('tcp://engine.example'),
      );
      assert.deepEqual(address, remote, value);
    }
    const plain = await withEnvironment({ DOCKER_TLS_VERIFY: '' }, () => parseEngineAddress('tcp://engine.example'));
    assert.deepEqual(plain, { ...remote, port: 2375, secure: false });
  });

  it('is rejected with an explanation if it uses SSH', () => {
    assert.throws(() => parseEngineAddress('ssh://me@engine.example'), {
      code: 'bad-engine-address',
      message: /container ports would be published on the remote machine/,
    });
  });
});

describe('a dev container', () => {
  it('reaches containers through host.docker.internal on Docker Desktop, and through the gateway elsewhere', async () => {
    const desktop = await findPublishedHost(
      new StubEngine({ Name: 'docker-desktop', OperatingSystem: 'Docker Desktop' }),
      true,
    );
    assert.deepEqual(desktop, { host: 'host.docker.internal', publishAt: '127.0.0.1' });
    const linux = await findPublishedHost(
      new StubEngine({ Name: 'their-machine', OperatingSystem: 'Debian GNU/Linux 13' }),
      true,
    );
    assert.deepEqual(linux, { host: '172.17.0.1', publishAt: '172.17.0.1' });
  });
});

describe('a process whose start time cannot be determined', () => {
  it('counts as neither alive nor dead, so its resources are left alone @posix', async () => {
    const owner = { pid: process.pid, start: 'm1700000000000' };
    const results = await withEnvironment({ PATH: '/nowhere' }, async () => [
      await isAlive(owner),
      await isDead(owner),
    ]);
    assert.deepEqual(results, [false, false]);
    // With `ps` available, the start times can be compared. They differ, so the PID must belong to another process.
    assert.deepEqual([await isAlive(owner), await isDead(owner)], [false, true]);
  });
});

describe('on Windows', () => {
  it('Postgres uses the native shared memory type', () => {
    assert.equal(processSettings(5432, 'win32').dynamic_shared_memory_type, undefined);
    assert.equal(processSettings(5432, 'linux').dynamic_shared_memory_type, 'mmap');
  });

  it('ZooKeeper finds its data in a home folder with Chinese characters', () => {
    const dataDir = 'C:\\Users\\小明\\AppData\\Local\\Temp';
    const written = 'C:\\\\Users\\\\\\u5c0f\\u660e\\\\AppData\\\\Local\\\\Temp';
    assert.equal(propertiesOf({ dataDir, clientPort: '2181' }), `dataDir=${written}\nclientPort=2181\n`);
  });

  it("the watchdog's pipe uses overlapped I/O, and clients do not open a console", () => {
    const stdio = ['ignore', 'pipe', 'pipe', 'ipc', 'pipe'];
    assert.deepEqual(platformOptions(true), { stdio: [...stdio, 'overlapped'], windowsHide: true });
    assert.deepEqual(platformOptions(false), { stdio: [...stdio, 'ignore'], windowsHide: true });
  });

  it('the lab process is detached, so that it can stop its servers after the editor exits', () => {
    assert.equal(forkOptions('dist', 'window', 'win32').detached, true);
    assert.equal(forkOptions('dist', 'window', 'linux').detached, false);
  });
});

describe('the hint for a container engine that denies access', () => {
  const scratch = scratchFolder();

  it("gives the Podman command when podman-docker has linked Docker's socket to rootful Podman @posix", () => {
    const socket = scratch.path('docker.sock');
    symlinkSync('/run/podman/podman.sock', socket);
    assert.match(
      accessHint(socket).en,
      /^Start Podman for your user: systemctl (--user )?enable --now podman\.socket$/,
    );
    assert.match(accessHint(scratch.path('other.sock')).en, /^Run sudo usermod -aG docker \$USER/);
  });
});

describe('the server version check', () => {
  it('compares components numerically, and accepts an unknown version', () => {
    const older = ['6.0.16', '5.0.14', '3.0.504'].filter((version) => isOlder(version, '6.2'));
    assert.deepEqual(older, ['6.0.16', '5.0.14', '3.0.504']);
    for (const version of ['6.2.0', '6.2', '7.0.15', '10.1', '']) assert.equal(isOlder(version, '6.2'), false, version);
  });

  it('lists only the labs that cannot run on Redis 6.0.16, which Ubuntu 22.04 ships', async () => {
    const catalogue = await catalogueOf(labs);
    const found = tooOldFor('redis', '6.0.16', catalogue);
    assert.equal(found?.status, 'info');
    const unsupported = catalogue.filter(({ title }) => found?.text.en.includes(title.en)).map(({ id }) => id);
    assert.deepEqual(unsupported.sort(), ['local-message-table', 'reliable-message', 'request-order']);
    assert.match(found?.text.en ?? '', /Install 6\.2 or later: https:\/\/redis\.io\/downloads\/$/);
    assert.equal(tooOldFor('redis', '6.2.6', catalogue), undefined);
  });

  it('requires Postgres 13 or later', async () => {
    const catalogue = await catalogueOf(labs);
    assert.equal(tooOldFor('postgres', '12.22', catalogue)?.status, 'broken');
    assert.equal(tooOldFor('postgres', '13.0', catalogue), undefined);
  });
});
