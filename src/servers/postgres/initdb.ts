/** Creates the template Postgres data directory with initdb. */
import { randomBytes } from 'node:crypto';
import { chown, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { runCommand } from '../../common/platform/processes/run-command.ts';
import type { Account } from '../core/executable.ts';
import { cachedTemplate, templateError } from '../core/template-cache.ts';

/**
 * Without a valid locale, Postgres on macOS exits with "postmaster became multithreaded during startup" (bug 18783).
 * The database encoding is UTF-8 regardless of this variable.
 */
export const postgresEnvironment: Readonly<Record<string, string>> = { LC_ALL: 'C' };

export interface PreparedData {
  /** The cache folder that contains the template and its related files. */
  readonly folder: string;
  /** The directory to copy. */
  readonly data: string;
  /** Password of the superuser 'lab'. */
  readonly secret: string;
}

/**
 * Returns the template data directory for this server version, creating it if necessary.
 * @throws HumanError 'initdb-failed' if the directory cannot be initialized.
 */
export function preparedData(postgres: string, version: string, account: Account | undefined): Promise<PreparedData> {
  return cachedTemplate({
    of: ['postgres', version],
    account,
    async load(folder) {
      const secret = (await readFile(join(folder, 'secret'), 'utf8')).trim();
      await readFile(join(folder, 'data', 'PG_VERSION'));
      return { folder, data: join(folder, 'data'), secret };
    },
    async make(folder) {
      const secretFile = join(folder, 'secret');
      await writeFile(secretFile, `${randomBytes(18).toString('base64url')}\n`, { mode: 0o600 });
      if (account) await chown(secretFile, account.uid, account.gid);
      await initdb(postgres, join(folder, 'data'), secretFile, account);
    },
  });
}

async function initdb(postgres: string, data: string, secretFile: string, account: Account | undefined): Promise<void> {
  const command = join(dirname(postgres), process.platform === 'win32' ? 'initdb.exe' : 'initdb');
  const args = ['-D', data, '-U', 'lab', '--auth=scram-sha-256', `--pwfile=${secretFile}`];
  args.push('--encoding=UTF8', '--no-locale', '--wal-segsize=1');
  const env = { ...process.env, ...postgresEnvironment };
  try {
    await runCommand(command, args, { ...account, env, cwd: dirname(data), timeout: 60_000, windowsHide: true });
  } catch (error) {
    throw templateError('initdb-failed', 'Postgres', `${command} ${args.join(' ')}`, error);
  }
}
