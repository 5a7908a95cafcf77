/** Runs MariaDB or MySQL on a copy of a template data directory. */
import { existsSync } from 'node:fs';
import { chown, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { outputOf } from '../../common/platform/executables/find-executable.ts';
import { runCommand } from '../../common/platform/processes/run-command.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import type { Account, Purpose, ServerExecutable } from '../core/executable.ts';
import { accountFor } from '../core/os-account.ts';
import { cachedTemplate, copyTree, templateError } from '../core/template-cache.ts';
import { platformArguments } from './installation.ts';

/** The database that labs use. */
export const databaseName = 'lab';

/** An installed server, and the ways in which its product differs from the other. */
export interface Product {
  readonly kind: 'mariadb' | 'mysql';
  readonly server: string;
  version(): Promise<string>;
  /** The program that creates a data directory. */
  readonly installer: string;
  installArguments(data: string, purpose: Purpose): Promise<string[]>;
  serverArguments(purpose: Purpose): readonly string[];
  /** Returns the statements that remove the initial accounts and 'lab'. */
  dropUsers(purpose: Purpose): readonly string[];
  /** Set if the programs start as root and switch to the account themselves. */
  readonly switchesAccount?: true;
}

/** Returns a server program's version, such as '8.4.2' or '10.11.14-MariaDB', or '' if it does not run. */
export async function versionOf(server: string): Promise<string> {
  // A timeout on a busy machine must not be mistaken for a missing server.
  const output = await outputOf(server, ['--no-defaults', '--version'], 60_000);
  const [, number = '', build = ''] = /\sVer ([\d.]+)(\S*)/.exec(output) ?? [];
  return /mariadb/i.test(build) ? `${number}-MariaDB` : number;
}

function runningAs(
  { switchesAccount }: Product,
  account: Account | undefined,
  args: readonly string[],
): { readonly args: string[]; readonly account?: Account | undefined } {
  return account && switchesAccount ? { args: [...args, `--user=${account.uid}`] } : { args: [...args], account };
}

/**
 * Returns the path of the template data directory. Labs share the usual sandbox's template.
 * @throws HumanError 'install-db-failed' if the directory cannot be initialized.
 */
async function preparedData(product: Product, owner: Account | undefined, purpose: Purpose): Promise<string> {
  const { kind, server, installer } = product;
  const suffix = purpose === 'lower-case-sandbox' ? '-lower-case' : '';
  return cachedTemplate({
    of: [kind, `${(await product.version()).split('-')[0]}-${Math.round((await stat(server)).mtimeMs)}${suffix}`],
    account: owner,
    async load(folder) {
      await stat(join(folder, 'data', 'ibdata1'));
      return join(folder, 'data');
    },
    async make(folder) {
      const own = await product.installArguments(join(folder, 'data'), purpose === 'lab' ? 'sandbox' : purpose);
      const { args, account } = runningAs(product, owner, own);
      try {
        await runCommand(installer, args, { ...account, cwd: folder, timeout: 180_000, windowsHide: true });
      } catch (error) {
        throw templateError('install-db-failed', serverName(kind), `${installer} ${args.join(' ')}`, error);
      }
    },
  });
}

/**
 * Returns SQL that replaces the initial accounts with 'lab' at every startup. `--init-file` requires one statement per
 * line.
 */
function users(product: Product, password: string, purpose: Purpose): string {
  return [
    ...product.dropUsers(purpose),
    `CREATE USER lab@'127.0.0.1' IDENTIFIED BY '${password}'`,
    `GRANT ALL ON *.* TO lab@'127.0.0.1' WITH GRANT OPTION`,
    // MySQL runs this file with its built-in character set, regardless of the arguments.
    `CREATE DATABASE IF NOT EXISTS ${databaseName} CHARACTER SET utf8mb4`,
  ]
    .map((statement) => `${statement};\n`)
    .join('');
}

/** @param find Throws HumanError 'no-server-binary' if the server is not installed. */
export function localServer(origin: ServerExecutable['origin'], find: () => Promise<Product>): ServerExecutable {
  return {
    origin,

    async find() {
      const { server, version } = await find();
      return { path: server, version };
    },

    async prepare(folder, port, secret, signal, _peers, purpose = 'lab') {
      const product = await find();
      const account = await accountFor('mysql', 'nobody');
      const data = join(folder, 'data');
      const from = await unlessAborted(signal, preparedData(product, account, purpose));
      const file = join(folder, 'users.sql');
      await writeFile(file, users(product, secret, purpose), { mode: 0o600 });
      if (account) for (const each of [folder, file]) await chown(each, account.uid, account.gid);
      if (!existsSync(data)) {
        await copyTree(from, `${data}.part`, signal);
        await rename(`${data}.part`, data);
      }
      const args = [
        // This option is recognized only as the first argument.
        '--no-defaults',
        ...product.serverArguments(purpose),
        `--datadir=${data}`,
        '--bind-address=127.0.0.1',
        `--port=${port}`,
        ...platformArguments(),
        `--tmpdir=${data}`,
        `--init-file=${file}`,
      ];
      return {
        command: product.server,
        ...runningAs(product, account, args),
        endpoint: { host: '127.0.0.1', port, user: 'lab', password: secret, database: databaseName },
      };
    },
  };
}
