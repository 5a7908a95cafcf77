/** Tests support for servers installed on other platforms, by simulating their folder layouts and command lines. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { firstExecutable } from '../../../src/common/platform/executables/find-executable.ts';
import { mariaDbContainer } from '../../../src/servers/mariadb/container.ts';
import { installArguments, platformArguments, usualPaths } from '../../../src/servers/mariadb/installation.ts';
import { serverVersion } from '../../../src/servers/redis/version.ts';
import { withEnvironment } from '../../support/with-environment.ts';

describe('MariaDB', () => {
  let root: string;
  beforeEach(async () => {
    root = await realpath(await mkdtemp(join(tmpdir(), 'dlab-installation-')));
  });
  afterEach(() => rm(root, { recursive: true }));

  async function install(path: string): Promise<string> {
    const file = join(root, path);
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, '', { mode: 0o755 });
    return file;
  }

  it('is found in Program Files, newest version first @posix', async () => {
    await install('MariaDB 10.6/bin/mariadbd.exe');
    const newest = await install('MariaDB 10.11/bin/mariadbd.exe');
    const paths = await withEnvironment({ ProgramFiles: root }, () => usualPaths('mariadbd', 'win32'));
    assert.equal(await firstExecutable(paths), newest);
  });

  it('receives no Unix options on Windows', async () => {
    assert.deepEqual(await installArguments('mariadb-install-db.exe', 'D:\\data', 'win32'), ['--datadir=D:\\data']);
    assert.deepEqual(platformArguments('win32'), ['--console']);
  });

  it('is found in a versioned Homebrew formula @posix', async () => {
    const server = await install('opt/mariadb@11.8/bin/mariadbd');
    const paths = await withEnvironment({ HOMEBREW_PREFIX: root }, () => usualPaths('mariadbd', 'darwin'));
    assert.equal(await firstExecutable(paths.filter((path) => path.startsWith(root))), server);
  });

  it('follows a Homebrew link to its base directory @posix', async () => {
    const link = join(root, 'mariadb-install-db');
    await symlink(await install('Cellar/mariadb/12.3.3/scripts/mariadb-install-db'), link);
    assert.ok((await installArguments(link, 'data', 'darwin')).includes(`--basedir=${root}/Cellar/mariadb/12.3.3`));
  });

  it('skips time zones in a lab container, but not in the sandbox', () => {
    assert.equal(mariaDbContainer('secret', undefined).environment?.MARIADB_INITDB_SKIP_TZINFO, '1');
    assert.equal(mariaDbContainer('secret', undefined, 'sandbox').environment?.MARIADB_INITDB_SKIP_TZINFO, undefined);
  });
});

describe('the version in INFO server', () => {
  it('is valkey_version where present, otherwise redis_version', () => {
    const versions = fc.tuple(fc.nat(99), fc.nat(99), fc.nat(99)).map((parts) => parts.join('.'));
    const property = fc.property(versions, (version) => {
      assert.equal(
        serverVersion(`redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:${version}\r\n`),
        version,
      );
      assert.equal(serverVersion(`# Server\r\nredis_version:${version}\r\n`), version);
      assert.equal(serverVersion(`gcc_version:${version}\r\n`), '');
    });
    fc.assert(property, { seed: 1 });
  });
});
