/** Finds and configures an installed MySQL. If there is none, MariaDB runs in its place, except in a search of a service. */
import {
  expandGlob,
  firstExecutable,
  inHomebrew,
  inProgramFiles,
  onPath,
} from '../../common/platform/executables/find-executable.ts';
import { type InstallSource, installCommand } from '../../common/platform/executables/install-hints.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Purpose, ServerExecutable } from '../core/executable.ts';
import { isOlder } from '../core/versions.ts';
import { findMariaDb } from '../mariadb/executable.ts';
import { localServer, type Product, versionOf } from '../mariadb/local-server.ts';
import { caseArguments } from '../mariadb/table-case.ts';

/** Arguments that override MySQL's defaults in both local processes and containers. */
export function mySqlArguments(purpose: Purpose): string[] {
  return [
    '--skip-name-resolve',
    '--skip-log-bin',
    // The X Plugin would listen on port 33060 of every interface.
    '--loose-mysqlx=OFF',
    // Most drivers accept an offer of TLS, and encrypted statements cannot be recorded.
    '--tls-version=',
    '--loose-auto-generate-certs=OFF',
    // Some builds default to utf8mb3.
    '--character-set-server=utf8mb4',
    '--collation-server=utf8mb4_0900_ai_ci',
    ...caseArguments(purpose),
    // A reset reads each table's next AUTO_INCREMENT value, which MySQL otherwise caches for a day.
    '--information-schema-stats-expiry=0',
    '--innodb-buffer-pool-size=64M',
    '--innodb-log-buffer-size=8M',
    '--loose-innodb-redo-log-capacity=16M',
    '--innodb-use-native-aio=OFF',
    // Only a power failure can tear a page.
    '--innodb-doublewrite=OFF',
    // Lock waits are read from the Performance Schema. These parts of it are unused, and take most of its memory.
    ...['digests', 'error', 'events-statements-history-long'].map((part) => `--performance-schema-${part}-size=0`),
    // The XA lab is about branches that stay attached to their connections. A sandbox commit survives a killed
    // server without waiting for the disk.
    purpose === 'lab' ? '--loose-xa-detach-on-prepare=OFF' : '--innodb-flush-log-at-trx-commit=2',
  ];
}

const origin: InstallSource = {
  packages: { dnf: 'mysql-server', brew: 'mysql@8.4', winget: 'Oracle.MySQL' },
  home: 'https://dev.mysql.com/downloads/mysql/8.4.html',
};

/** Debian has no MySQL package. */
const fromConda = 'micromamba create -p ~/mysql -c conda-forge mysql-server=8.4 && export PATH=~/mysql/bin:$PATH';

/** @param image The container image that could not be pulled, if the servers run in containers. */
export function mySqlMissing(image?: string): HumanError {
  const command = image ? `docker pull ${image}` : (installCommand(origin) ?? fromConda);
  return new HumanError(
    'no-server-binary',
    text('MySQL 8 is needed, but is not installed on this machine.', '需要 MySQL 8，但本机没有安装。'),
    text(`Install it: ${command}`, `安装命令：${command}`),
  );
}

/** Oracle's installers and versioned Homebrew formulas do not add MySQL to the PATH. */
function usualPaths(): string[] {
  if (process.platform === 'win32') return [inProgramFiles('MySQL/MySQL Server */bin/mysqld.exe')];
  const folders = ['/usr/sbin', '/usr/libexec', '/usr/local/mysql/bin', ...inHomebrew('opt/mysql*/bin')];
  return folders.map((folder) => `${folder}/mysqld`);
}

/** Returns the first `mysqld` that is MySQL 8.0 or later. MariaDB installs a program with the same name. */
export async function findMySql(
  candidates: readonly string[] = [...onPath('mysqld'), ...usualPaths()],
): Promise<Product | undefined> {
  for (const server of new Set((await Promise.all(candidates.map(expandGlob))).flat())) {
    const version = (await firstExecutable([server])) && (await versionOf(server));
    if (version && !version.endsWith('-MariaDB') && !isOlder(version, '8.0')) return mySql(server, version);
  }
  return undefined;
}

function mySql(server: string, version: string): Product {
  // On Windows, mysqld otherwise logs to a file, and runs the server in a second process.
  const platform = process.platform === 'win32' ? ['--console', '--no-monitor'] : [];
  const serverArguments = (purpose: Purpose): string[] => [
    ...mySqlArguments(purpose),
    ...platform,
    // The default folder belongs to the installed service.
    '--secure-file-priv=NULL',
  ];
  return {
    kind: 'mysql',
    server,
    installer: server,
    version: () => Promise.resolve(version),
    installArguments: (data, purpose) =>
      Promise.resolve(['--no-defaults', '--initialize-insecure', ...serverArguments(purpose), `--datadir=${data}`]),
    serverArguments,
    dropUsers: () => [`DROP USER IF EXISTS root@localhost, lab@'127.0.0.1'`],
    // The account may be unable to read an installation in root's home folder.
    switchesAccount: true,
  };
}

async function findFallback(): Promise<Product> {
  const mariaDb = await findMariaDb().catch(() => {
    throw mySqlMissing();
  });
  return { ...mariaDb, version: () => versionOf(mariaDb.server) };
}

export const mySqlExecutable: ServerExecutable = localServer(origin, async () => (await findMySql()) ?? findFallback());
