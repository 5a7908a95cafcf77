import { existsSync } from 'node:fs';
import { chown, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { firstExecutable, notInstalled, onPath, outputOf } from '../../common/platform/executables/find-executable.ts';
import type { InstallSource } from '../../common/platform/executables/install-hints.ts';
import { runCommand } from '../../common/platform/processes/run-command.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { Account, Purpose, ServerExecutable } from '../core/executable.ts';
import { accountFor } from '../core/os-account.ts';
import { cachedTemplate, copyTree, templateError } from '../core/template-cache.ts';
import { installArguments, platformArguments, usualPaths } from './installation.ts';

/**
 * Arguments that override MariaDB's defaults in both local processes and containers. Labs store only a few rows, so
 * these arguments reduce memory use. The disk I/O needed for a commit is unchanged.
 */
export const mariaDbArguments: readonly string[] = [
  '--skip-name-resolve',
  '--performance-schema=OFF',
  '--innodb-buffer-pool-size=32M',
  '--innodb-log-file-size=16M',
  // By default, MariaDB reserves 8 TB of address space for buffer pool growth and uses io_uring. With those defaults,
  // freezing and then killing the server in a container can crash the host (seen on Linux 7.3 with cgroup v1).
  '--loose-innodb-buffer-pool-size-max=32M',
  '--innodb-use-native-aio=OFF',
];

/** The database that labs use. */
export const databaseName = 'lab';

const origin: InstallSource = {
  packages: {
    apt: 'mariadb-server-core mariadb-client-core',
    dnf: 'mariadb-server',
    pacman: 'mariadb',
    apk: 'mariadb mariadb-client',
    brew: 'mariadb',
    winget: 'MariaDB.Server',
  },
  home: 'https://mariadb.org/download/',
};

/** Finds the server and the program that initializes its data directory. Packages install them in different folders. */
async function programs(): Promise<{ readonly server: string; readonly install: string }> {
  const find = (name: string): Promise<string | undefined> => firstExecutable([...onPath(name), ...usualPaths(name)]);
  const [server, install] = await Promise.all([find('mariadbd'), find('mariadb-install-db')]);
  if (!server || !install) throw notInstalled('MariaDB', origin);
  return { server, install };
}

async function versionOf(server: string): Promise<string> {
  return /Ver ([\d.]+)/.exec(await outputOf(server, ['--version']))?.[1] ?? '';
}

/**
 * Returns the path of the template data directory.
 * @throws HumanError 'install-db-failed' if the directory cannot be initialized.
 */
async function preparedData(server: string, install: string, account: Account | undefined): Promise<string> {
  const version = `${await versionOf(server)}-${Math.round((await stat(server)).mtimeMs)}`;
  return cachedTemplate({
    of: ['mariadb', version],
    account,
    async load(folder) {
      await stat(join(folder, 'data', 'ibdata1'));
      return join(folder, 'data');
    },
    async make(folder) {
      const args = await installArguments(install, join(folder, 'data'));
      try {
        await runCommand(install, args, { ...account, cwd: folder, timeout: 60_000, windowsHide: true });
      } catch (error) {
        throw templateError('install-db-failed', 'MariaDB', `${install} ${args.join(' ')}`, error);
      }
    },
  });
}

/**
 * Returns SQL that replaces the initial accounts with 'lab' at every startup. `--init-file` requires one statement per
 * line.
 */
function users(password: string, purpose: Purpose): string {
  // In a sandbox, delete only the initial accounts, so that the user's accounts are preserved across restarts.
  const unwanted = purpose === 'sandbox' ? `User IN ('', 'root', 'lab')` : `User <> 'mariadb.sys'`;
  return [
    `DELETE FROM mysql.global_priv WHERE ${unwanted}`,
    'FLUSH PRIVILEGES',
    `CREATE USER lab@'127.0.0.1' IDENTIFIED BY '${password}'`,
    `GRANT ALL ON *.* TO lab@'127.0.0.1' WITH GRANT OPTION`,
    `CREATE DATABASE IF NOT EXISTS ${databaseName}`,
  ]
    .map((statement) => `${statement};\n`)
    .join('');
}

/** Runs `mariadbd` on a copy of the template data directory. */
export const mariaDbExecutable: ServerExecutable = {
  origin,

  async find() {
    const { server } = await programs();
    return { path: server, version: () => versionOf(server) };
  },

  async prepare(folder, port, secret, signal, _peers, purpose = 'lab') {
    const { server, install } = await programs();
    const account = await accountFor('mysql', 'nobody');
    const data = join(folder, 'data');
    const from = await unlessAborted(signal, preparedData(server, install, account));
    const file = join(folder, 'users.sql');
    await writeFile(file, users(secret, purpose), { mode: 0o600 });
    if (account) for (const each of [folder, file]) await chown(each, account.uid, account.gid);
    if (!existsSync(data)) {
      await copyTree(from, `${data}.part`, signal);
      await rename(`${data}.part`, data);
    }
    const args = [
      // This option is recognized only as the first argument.
      '--no-defaults',
      ...mariaDbArguments,
      `--datadir=${data}`,
      '--bind-address=127.0.0.1',
      `--port=${port}`,
      ...platformArguments(),
      `--tmpdir=${data}`,
      `--init-file=${file}`,
    ];
    return {
      command: server,
      args,
      account,
      endpoint: { host: '127.0.0.1', port, user: 'lab', password: secret, database: databaseName },
    };
  },
};
