/** The bank's processes, servers and requests. */

import { tablesWithJournal } from '../../course/workloads/services/mariadb-journal.ts';
import { postgresJournal } from '../../course/workloads/services/postgres-journal.ts';
import { type Participant, part } from '../../engine/processes/process-spec.ts';
import type { ServerSpec } from '../../engine/servers/server-spec.ts';

export const databases = ['postgres', 'mysql'] as const;
export type DatabaseId = (typeof databases)[number];

export const instances = ['A', 'B'] as const;
const operations = ['report', 'audit', 'withdraw', 'open'] as const;

export const processesOn = (...reaches: readonly DatabaseId[]): Participant[] =>
  instances.map((name) => part(name, { part: 'bank', operations, reaches }));

export const watch: readonly string[] = ['account', 'waiting/', 'server'];

export interface Call {
  readonly operation: (typeof operations)[number];
  readonly values?: { readonly account: number; readonly amount: number };
}

export const report: Call = { operation: 'report' };
export const audit: Call = { operation: 'audit' };
export const withdraw = (account: number, amount: number): Call => ({
  operation: 'withdraw',
  values: { account, amount },
});
export const open = (account: number): Call => ({ operation: 'open', values: { account, amount: 50 } });

/** The balances by account ID. */
export type Balances = Readonly<Record<number, number>>;
export const initialBalances: Balances = { 1: 100, 2: 100 };

const rows = `INSERT INTO account VALUES ${Object.entries(initialBalances).map((row) => `(${row})`)};`;

/** The key of a row that exists only on MariaDB. A checker sees only events, and has to name the real product. */
export const mariaDbMarker = 'server/MariaDB';

/**
 * MySQL ignores these comments. Since 11.6.2, MariaDB's REPEATABLE READ differs from MySQL's unless the setting is off.
 * Source: https://jira.mariadb.org/browse/MDEV-35124
 */
const mariaDbSetup = `SET @unused = 0 /*M!110602 , GLOBAL innodb_snapshot_isolation = OFF */;
/*M! CREATE TABLE server (PRIMARY KEY (product)) */ SELECT 'MariaDB' AS product;`;

export const servers: readonly ServerSpec[] = [
  {
    id: 'postgres',
    kind: 'postgres',
    content: `CREATE TABLE account (id int PRIMARY KEY, balance int NOT NULL);\n${rows}${postgresJournal}`,
  },
  {
    id: 'mysql',
    kind: 'mysql',
    content: [
      tablesWithJournal([{ name: 'account', columns: { id: 'int', balance: 'int NOT NULL' } }]),
      rows,
      mariaDbSetup,
    ].join('\n'),
  },
];
