import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Endpoint } from '../../src/servers/core/admin.ts';

/** The table that the programs in test/fixtures/mysql-drivers use. */
export const itemsTable = `DROP TABLE IF EXISTS items;
  CREATE TABLE items (id int PRIMARY KEY, name varchar(20), price decimal(6, 2), added datetime, note text)`;

export const goDsn = ({ user, password, host, port }: Endpoint): string =>
  `${user}:${password}@tcp(${host}:${port})/lab`;

/** Returns a URL that leaves every option of the driver at its default. */
export const plainJdbcUrl = ({ user, password, host, port }: Endpoint): string =>
  `jdbc:mysql://${host}:${port}/lab?user=${user}&password=${password}`;

/** Runs a program and returns the words that it prints. */
export async function outputOf([program = '', ...args]: readonly string[], ...more: string[]): Promise<string[]> {
  const { stdout } = await promisify(execFile)(program, [...args, ...more], { timeout: 120_000 });
  return stdout.trim().split(/\s+/);
}
