/** What other platforms are given, word for word: the sources of these words are beside the code. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { catalogueOf } from '../../../src/course/catalogue.ts';
import { platformOptions } from '../../../src/engine/processes/client-process.ts';
import { forkOptions } from '../../../src/host/processes/fork-options.ts';
import { labs } from '../../../src/labs/index.ts';
import { accessHint } from '../../../src/platform/executables/install-hints.ts';
import { isAlive, isDead } from '../../../src/platform/processes/process-identity.ts';
import { parseEngineAddress } from '../../../src/runtimes/containers/docker-address.ts';
import { DockerApi } from '../../../src/runtimes/containers/docker-api.ts';
import { findPublishedHost } from '../../../src/runtimes/containers/published-host.ts';
import { tooOldFor } from '../../../src/runtimes/doctor.ts';
import { isOlder } from '../../../src/servers/core/versions.ts';
import { processSettings } from '../../../src/servers/postgres/executable.ts';
import { propertiesOf } from '../../../src/servers/zookeeper/executable.ts';
import { withEnvironment } from '../../support/with-environment.ts';

/** An engine that tells of itself. */
class Described extends DockerApi {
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

describe('an engine’s address', () => {
  it('is a pipe on Windows, by the name that Windows has for it', () => {
    for (const pipe of ['docker_engine', 'dockerDesktopLinuxEngine']) {
      assert.deepEqual(parseEngineAddress(`npipe:////./pipe/${pipe}`), {
        socketPath: `\\\\.\\pipe\\${pipe}`,
        secure: false,
      });
    }
  });

  it('is a path with any letters', () => {
    const path = '/Users/小明 的/100%/docker.sock';
    assert.deepEqual(parseEngineAddress(`unix://${path}`), { socketPath: path, secure: false });
  });

  it('is one of TLS where DOCKER_TLS_VERIFY is set to anything', async () => {
    const far = { host: 'engine.example', port: 2376, secure: true };
    for (const value of ['1', 'true', '0']) {
      const reach = await withEnvironment({ DOCKER_TLS_VERIFY: value }, () =>
        parseEngineAddress('tcp://engine.example'),
      );
      assert.deepEqual(reach, far, value);
    }
    const plain = await withEnvironment({ DOCKER_TLS_VERIFY: '' }, () => parseEngineAddress('tcp://engine.example'));
    assert.deepEqual(plain, { ...far, port: 2375, secure: false });
  });

  it('over SSH is refused with the reason and a way that works', () => {
    assert.throws(() => parseEngineAddress('ssh://me@engine.example'), {
      code: 'bad-engine-address',
      message: /its containers' ports open on that machine, not here/,
    });
  });
});

describe('from a dev container', () => {
  it('Docker Desktop’s containers are reached by its name for the machine, others at the gateway', async () => {
    const desktop = await findPublishedHost(
      new Described({ Name: 'docker-desktop', OperatingSystem: 'Docker Desktop' }),
      true,
    );
    assert.deepEqual(desktop, { host: 'host.docker.internal', publishAt: '127.0.0.1' });
    const linux = await findPublishedHost(
      new Described({ Name: 'their-machine', OperatingSystem: 'Debian GNU/Linux 13' }),
      true,
    );
    assert.deepEqual(linux, { host: '172.17.0.1', publishAt: '172.17.0.1' });
  });
});

describe('a process of which nobody can tell when it began', () => {
  it('is neither alive nor dead: what belongs to it is left alone', async () => {
    const somebody = { pid: process.pid, start: 'm1700000000000' };
    const said = await withEnvironment({ PATH: '/nowhere' }, async () => [
      await isAlive(somebody),
      await isDead(somebody),
    ]);
    assert.deepEqual(said, [false, false]);
    // Here `ps` tells: it began at another time, so it is another process.
    assert.deepEqual([await isAlive(somebody), await isDead(somebody)], [false, true]);
  });
});

describe('on Windows', () => {
  it('Postgres has shared memory of Windows’ own kind', () => {
    assert.equal(processSettings(5432, 'win32').dynamic_shared_memory_type, undefined);
    assert.equal(processSettings(5432, 'linux').dynamic_shared_memory_type, 'mmap');
  });

  it('ZooKeeper finds its data in a home with Chinese letters', () => {
    const dataDir = 'C:\\Users\\小明\\AppData\\Local\\Temp';
    const written = 'C:\\\\Users\\\\\\u5c0f\\u660e\\\\AppData\\\\Local\\\\Temp';
    assert.equal(propertiesOf({ dataDir, clientPort: '2181' }), `dataDir=${written}\nclientPort=2181\n`);
  });

  it('the watchdog’s pipe can be read and written at once, and no client opens a console', () => {
    const stdio = ['ignore', 'pipe', 'pipe', 'ipc', 'pipe'];
    assert.deepEqual(platformOptions(true), { stdio: [...stdio, 'overlapped'], windowsHide: true });
    assert.deepEqual(platformOptions(false), { stdio: [...stdio, 'ignore'], windowsHide: true });
  });

  it('the lab process outlives the editor for as long as it takes to end its servers', () => {
    assert.equal(forkOptions('dist', 'window', 'win32').detached, true);
    assert.equal(forkOptions('dist', 'window', 'linux').detached, false);
  });
});

describe('what an engine that refuses us is answered', () => {
  const folder = mkdtempSync(join(tmpdir(), 'distributed-lab-test-'));
  after(() => rmSync(folder, { recursive: true }));

  it('is Podman’s own command where the package podman-docker has put root’s Podman in Docker’s place', () => {
    const socket = join(folder, 'docker.sock');
    symlinkSync('/run/podman/podman.sock', socket);
    assert.match(accessHint(socket).en, /^Start your own: systemctl (--user )?enable --now podman\.socket$/);
    assert.match(accessHint(join(folder, 'other.sock')).en, /^sudo usermod -aG docker \$USER/);
  });
});

describe('a server’s version', () => {
  it('is compared number by number, and one that is not told is good', () => {
    const older = ['6.0.16', '5.0.14', '3.0.504'].filter((version) => isOlder(version, '6.2'));
    assert.deepEqual(older, ['6.0.16', '5.0.14', '3.0.504']);
    for (const version of ['6.2.0', '6.2', '7.0.15', '10.1', '']) assert.equal(isOlder(version, '6.2'), false, version);
  });

  it('is held against what the labs use: Ubuntu 22.04 has Redis 6.0.16, which runs those of locks', async () => {
    const catalogue = await catalogueOf(labs);
    const found = tooOldFor('redis', '6.0.16', catalogue);
    assert.equal(found?.status, 'info');
    const without = catalogue.filter(({ title }) => found?.text.en.includes(title.en)).map(({ id }) => id);
    assert.deepEqual(without.sort(), ['local-message-table', 'reliable-message', 'request-order']);
    assert.match(found?.text.en ?? '', /need 6\.2 or later: https:\/\/redis\.io\/downloads\/$/);
    assert.equal(tooOldFor('redis', '6.2.6', catalogue), undefined);
  });

  it('of Postgres has to be 13 for all of them', async () => {
    const catalogue = await catalogueOf(labs);
    assert.equal(tooOldFor('postgres', '12.22', catalogue)?.status, 'broken');
    assert.equal(tooOldFor('postgres', '13.0', catalogue), undefined);
  });
});
