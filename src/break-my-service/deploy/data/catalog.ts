/** Reads the parts of a database's schema through which a statement can reach tables that it does not name. */

import { logPrefix } from '../../../servers/mariadb/change-log.ts';
import type { AppSandbox } from '../sandbox.ts';
import { catalogDatabases } from './databases.ts';

/** All names are in lowercase, without their schemas. */
export interface Catalog {
  /** The only database that the catalog describes, or undefined if it describes the whole server. */
  readonly database: string | undefined;
  readonly tables: ReadonlySet<string>;
  /** The views, routines and special tables. A statement that names one can use any table. */
  readonly indirect: ReadonlySet<string>;
  /** The tables whose writes run the user's code, such as a trigger. */
  readonly triggered: ReadonlySet<string>;
  /** The columns that hold a date or a time, by their type or their default. */
  readonly times: ReadonlySet<string>;
  readonly foreignKeys: readonly ForeignKey[];
}

interface ForeignKey {
  readonly child: string;
  readonly parent: string;
  /** The changes to the parent that can change the child. */
  readonly cascades: 'never' | 'delete' | 'any';
}

/** Postgres assigns lower object IDs to everything that is built in. */
const firstUserId = 16384;

const clockDefault = `'now|timestamp|sysdate'`;

const postgres = `
SELECT CASE WHEN relkind <> 'r' OR relhassubclass OR relrowsecurity THEN 'indirect' ELSE 'table' END, relname, ''::name
  FROM pg_class WHERE oid >= ${firstUserId} AND relkind IN ('r', 'p', 'v', 'm', 'f')
UNION SELECT 'indirect', proname, '' FROM pg_proc WHERE oid >= ${firstUserId} AND provolatile <> 'i'
UNION SELECT 'triggered', relname, '' FROM pg_class WHERE relhasrules OR oid IN (
  SELECT tgrelid FROM pg_trigger WHERE NOT tgisinternal
  UNION SELECT coalesce(adrelid, conrelid) FROM pg_depend JOIN pg_proc p ON p.oid = refobjid AND probin IS NULL
    LEFT JOIN pg_attrdef a ON a.oid = objid LEFT JOIN pg_constraint k ON k.oid = objid)
UNION SELECT CASE WHEN confupdtype NOT IN ('a', 'r') THEN 'any' WHEN confdeltype IN ('a', 'r') THEN 'never' ELSE 'delete' END,
  c.relname, p.relname
  FROM pg_constraint JOIN pg_class c ON c.oid = conrelid JOIN pg_class p ON p.oid = confrelid
UNION SELECT 'time', attname, '' FROM pg_attribute JOIN pg_type t ON t.oid = atttypid
  LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
  WHERE attrelid >= ${firstUserId} AND (typcategory = 'D' OR pg_get_expr(adbin, adrelid) ~* ${clockDefault})
UNION SELECT 'database', current_database(), ''`;

const own = `NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')`;
const inert = `('RESTRICT', 'NO ACTION')`;
/** The queries are separate because the catalog's columns have different collations. */
const mysql = [
  `SELECT IF(engine IN ('InnoDB', 'MyISAM') AND table_type = 'BASE TABLE', 'table', 'indirect'), table_name
     FROM information_schema.tables WHERE table_schema ${own}`,
  `SELECT 'indirect', routine_name FROM information_schema.routines WHERE routine_schema ${own}`,
  `SELECT 'triggered', event_object_table FROM information_schema.triggers
     WHERE trigger_schema ${own} AND trigger_name NOT LIKE '${logPrefix}%'`,
  `SELECT IF(update_rule IN ${inert}, IF(delete_rule IN ${inert}, 'never', 'delete'), 'any'), table_name, referenced_table_name
     FROM information_schema.referential_constraints`,
  `SELECT 'time', column_name FROM information_schema.columns
     WHERE table_schema ${own}
       AND (data_type IN ('datetime', 'timestamp', 'time') OR column_default REGEXP ${clockDefault})`,
  `SELECT 'event' FROM information_schema.events`,
];

/**
 * Returns the catalogs by server, or by '<server> <database>' for a service's own Postgres database. A server has none
 * if it changes data on its own, or if a query fails.
 */
export async function readCatalogs(sandbox: AppSandbox): Promise<Map<string, Catalog>> {
  const catalogs = new Map<string, Catalog>();
  for (const { kind, name, service, data } of catalogDatabases(sandbox)) {
    const rows: string[][] = [];
    try {
      for (const sql of kind === 'postgres' ? [postgres] : mysql)
        for (const row of (await data.query(sql)).rows) rows.push(row.map((value) => String(value).toLowerCase()));
    } catch (error) {
      sandbox.log(`Could not read the schema: ${error}`);
      continue;
    }
    const names = (type: string): string[] => rows.flatMap(([one, name = '']) => (one === type ? name : []));
    if (names('event').length > 0) continue;
    catalogs.set(service === undefined ? kind : `${kind} ${name}`, {
      database: names('database')[0],
      tables: new Set(names('table')),
      indirect: new Set(names('indirect')),
      triggered: new Set(names('triggered')),
      times: new Set(names('time')),
      foreignKeys: rows.flatMap(([type, child = '', parent]) =>
        parent ? { child, parent, cascades: type === 'never' || type === 'delete' ? type : 'any' } : [],
      ),
    });
  }
  return catalogs;
}
