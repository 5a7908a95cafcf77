/** Platform-specific installation paths and options for MariaDB. */
import { realpath } from 'node:fs/promises';
import { dirname } from 'node:path';
import { inHomebrew, inProgramFiles } from '../../common/platform/executables/find-executable.ts';

/**
 * Returns the paths to try if a program is not on the PATH. The MSI installer and versioned Homebrew formulas do not
 * add MariaDB to the PATH.
 */
export function usualPaths(program: string, platform: NodeJS.Platform = process.platform): string[] {
  if (platform === 'win32') return [inProgramFiles(`MariaDB*/bin/${program}.exe`)];
  const folders = ['/usr/sbin', '/usr/libexec', '/usr/bin', ...inHomebrew('bin'), ...inHomebrew('opt/mariadb*/bin')];
  return folders.map((folder) => `${folder}/${program}`);
}

/**
 * Returns the arguments for `mariadb-install-db`. The Windows version is a separate program that rejects the Unix
 * script's options, so only `--datadir` is passed on Windows.
 * Source: https://mariadb.com/kb/en/mysql_install_dbexe, and sql/mysql_install_db.cc in MariaDB/server
 */
export async function installArguments(
  installer: string,
  data: string,
  platform: NodeJS.Platform = process.platform,
  serverArguments: readonly string[] = [],
): Promise<string[]> {
  if (platform === 'win32') return [`--datadir=${data}`];
  return [
    '--no-defaults',
    // The server replaces the initial accounts at startup, before it accepts connections.
    '--auth-root-authentication-method=normal',
    '--skip-test-db',
    '--innodb-log-file-size=16M',
    ...serverArguments,
    `--datadir=${data}`,
    // Resolve the real path, because Homebrew's bin folder contains only a symlink to the script.
    `--basedir=${dirname(dirname(await realpath(installer)))}`,
  ];
}

/** Returns the platform-specific arguments for `mariadbd` and `mysqld`. */
export function platformArguments(platform: NodeJS.Platform = process.platform): string[] {
  // Without this option, startup errors go to a file instead of standard error.
  if (platform === 'win32') return ['--console'];
  // The socket path is relative to the data directory, because an absolute path could exceed the length limit for Unix
  // sockets.
  return ['--socket=socket'];
}
