import { firstExecutable, notInstalled, onPath } from '../../common/platform/executables/find-executable.ts';
import type { InstallSource } from '../../common/platform/executables/install-hints.ts';
import type { Purpose, ServerExecutable } from '../core/executable.ts';
import { installArguments, usualPaths } from './installation.ts';
import { localServer, type Product, versionOf } from './local-server.ts';
import { caseArguments } from './table-case.ts';

const histories = ['statements', 'waits', 'stages', 'transactions'].flatMap((events) => [
  `events-${events}-history`,
  `events-${events}-history-long`,
]);

/** Only user variables and metadata locks are read. The other parts would double the server's memory use. */
const smallPerformanceSchema = [
  '--performance-schema=ON',
  ...['accounts', 'hosts', 'users', 'digests', ...histories].map((part) => `--loose-performance-schema-${part}-size=0`),
  ...['memory', 'statement', 'stage'].map((part) => `--loose-performance-schema-max-${part}-classes=0`),
  '--loose-performance-schema-max-statement-stack=1',
];

const sandboxInstruments = ['%=OFF', 'wait/lock/metadata/sql/mdl=ON'].map(
  (one) => `--performance-schema-instrument=${one}`,
);

/**
 * Arguments that override MariaDB's defaults in both local processes and containers. Labs store only a few rows, so
 * these arguments reduce memory use. The disk I/O needed for a commit is unchanged.
 */
export const mariaDbArguments = (purpose: Purpose): readonly string[] => [
  '--skip-name-resolve',
  // MariaDB 11.4 and later offer TLS by default. Most drivers accept, and encrypted statements cannot be recorded.
  '--skip-ssl',
  '--character-set-server=utf8mb4',
  ...caseArguments(purpose),
  ...smallPerformanceSchema,
  ...(purpose === 'lab' ? [] : sandboxInstruments),
  '--innodb-buffer-pool-size=32M',
  '--innodb-log-file-size=16M',
  // By default, MariaDB reserves 8 TB of address space for buffer pool growth and uses io_uring. With those defaults,
  // freezing and then killing the server in a container can crash the host (seen on Linux 7.3 with cgroup v1).
  '--loose-innodb-buffer-pool-size-max=32M',
  '--innodb-use-native-aio=OFF',
];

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
export async function findMariaDb(): Promise<Product> {
  const find = (name: string): Promise<string | undefined> => firstExecutable([...onPath(name), ...usualPaths(name)]);
  const [server, installer] = await Promise.all([find('mariadbd'), find('mariadb-install-db')]);
  if (!server || !installer) throw notInstalled('MariaDB', origin);
  return {
    kind: 'mariadb',
    server,
    installer,
    version: async () => (await versionOf(server)).replace('-MariaDB', ''),
    installArguments: (data, purpose) => installArguments(installer, data, process.platform, caseArguments(purpose)),
    serverArguments: mariaDbArguments,
    dropUsers(purpose) {
      // In a sandbox, delete only the initial accounts, so that the user's accounts are preserved across restarts.
      const unwanted = purpose === 'lab' ? `User <> 'mariadb.sys'` : `User IN ('', 'root', 'lab')`;
      return [`DELETE FROM mysql.global_priv WHERE ${unwanted}`, 'FLUSH PRIVILEGES'];
    },
  };
}

export const mariaDbExecutable: ServerExecutable = localServer(origin, findMariaDb);
