/**
 * Creates the accounts that applications log in with. The built-in SQL accounts vary by runtime, but these accounts are
 * the same everywhere.
 */
import type { SandboxKind } from '../../common/protocol/inspector/records.ts';
import { registerPassword } from '../../common/redaction/process-secrets.ts';
import type { Endpoint } from '../../servers/core/admin.ts';
import { rowsOf, withMariaDb } from '../../servers/mariadb/connection.ts';
import { withPostgres } from '../../servers/postgres/connection.ts';

const user = 'sandbox';

/**
 * Returns the endpoint and credentials that applications should use. For SQL servers, creates a dedicated account
 * first.
 */
export async function applicationAccount(kind: SandboxKind, server: Endpoint, password: string): Promise<Endpoint> {
  registerPassword(password);
  switch (kind) {
    case 'redis':
    case 'zookeeper':
    case 'rabbitmq':
      return server;
    case 'postgres':
      await withPostgres(server, (client) =>
        client.query(`CREATE ROLE ${user} LOGIN SUPERUSER PASSWORD ${client.escapeLiteral(password)}`),
      );
      return { ...server, user, password };
    case 'mysql':
    case 'mariadb':
      await withMariaDb(server, async (client) => {
        await rowsOf(client, `CREATE USER ?@'%' IDENTIFIED BY ?`, [user, password]);
        await rowsOf(client, `GRANT ALL ON *.* TO ?@'%' WITH GRANT OPTION`, [user]);
      });
      await cachePassword(kind, server, password);
      return { ...server, user, password };
  }
}

/**
 * Puts the account's password in MySQL's cache, which a restart or FLUSH PRIVILEGES empties. An uncached login needs TLS
 * or an RSA exchange, which Connector/J and mysql2 refuse by default, and for which PyMySQL needs another package.
 */
export async function cachePassword(kind: SandboxKind, { host, port }: Endpoint, password: string): Promise<void> {
  if (kind === 'mysql') await withMariaDb({ host, port, user, password }, () => Promise.resolve());
}
