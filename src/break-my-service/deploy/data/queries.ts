/** Runs an invariant's query, which can read any service's tables as `<database>.<table>`. */
import type { JsonPath } from '../../../common/history/json-position.ts';
import { quoteName, replaceTables } from '../../../common/sql/qualified-tables.ts';
import { errorMessage } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { QueryResult, SqlData } from '../../../servers/core/app-data.ts';
import { AppFileError } from '../../setup/service-file/app-file-error.ts';
import type { Query } from '../../setup/service-file/config.ts';
import { expand, type Variables } from '../../setup/service-file/variables.ts';
import type { AppSandbox } from '../sandbox.ts';
import { tableCaseAdvice } from '../traffic/server-errors.ts';
import { databaseOf, databasesOf, type SqlDatabase } from './databases.ts';
import { copyOf, findTable, maxCopiedRows, type Table } from './table-copies.ts';

/** Reading the catalog takes longer than the query. Only columns are kept, never rows. */
const knownTables = new WeakMap<SqlData, Map<string, Table>>();

/**
 * @param path ends with the name of the invariant
 * @throws AppFileError if the query fails.
 */
export async function runQuery(
  sandbox: AppSandbox,
  entry: Query,
  path: JsonPath,
  variables: Variables,
): Promise<QueryResult | undefined> {
  const home = databaseOf(sandbox, entry);
  if (!home) return undefined;
  const name = path.at(-1);
  const unknown: (readonly string[])[] = [];
  const sourceOf = async (parts: readonly string[]): Promise<string | undefined> => {
    const table = await tableNamed(sandbox, home, parts);
    if (!table) unknown.push(parts);
    if (!table || (home.dialect !== 'postgres' && table.database.kind === home.kind)) return undefined;
    const source = table.database.data === home.data ? table.id : await copyOf(table, home);
    if (source) return source;
    throw new AppFileError(
      sandbox.app,
      path,
      text(
        `the query "${name}" reads ${parts.join('.')} from another database, but that table has more than ${maxCopiedRows} rows`,
        `查询“${name}”跨库读取 ${parts.join('.')}，但该表超过了 ${maxCopiedRows} 行`,
      ),
      text(
        'Use less seed data, or set "service" so that the query runs in the database that has the table.',
        '请减少初始数据，或设置 "service"，让查询在该表所在的数据库中执行。',
      ),
    );
  };
  try {
    const sql = expand(entry.query, variables, home.data.escape);
    const hasOthers = sandbox.app.config.ownDatabases.length > 0;
    return await home.data.query(hasOthers ? await replaceTables(sql, home.dialect, sourceOf) : sql);
  } catch (error) {
    if (error instanceof AppFileError) throw error;
    const message = errorMessage(error);
    const why = text(`the query "${name}" failed: ${message}`, `查询“${name}”执行失败：${message}`);
    throw new AppFileError(
      sandbox.app,
      path,
      why,
      await adviceFor(sandbox, home, message, unknown).catch(() => undefined),
    );
  }
}

async function tableNamed(
  sandbox: AppSandbox,
  home: SqlDatabase,
  parts: readonly string[],
): Promise<Table | undefined> {
  const known = knownTables.get(home.data) ?? new Map<string, Table>();
  knownTables.set(home.data, known);
  const [id, [table = '', schema]] = [parts.join('.'), parts.slice(1).reverse()];
  for (const database of known.has(id) ? [] : databasesOf(sandbox)) {
    if (database.name.toLowerCase() !== parts[0]?.toLowerCase()) continue;
    // In its own database, the name can also be that of a schema.
    const inSchema = database.data === home.data && !schema && (await findTable(home, table, parts[0]));
    const found = inSchema || (await findTable(database, table, schema));
    if (found) return known.set(id, found).get(id);
  }
  return known.get(id);
}

/** @param unknown the qualified names that are not tables of any service */
async function adviceFor(
  sandbox: AppSandbox,
  home: SqlDatabase,
  message: string,
  unknown: readonly (readonly string[])[],
): Promise<Text | undefined> {
  const aboutCase = await tableCaseAdvice(sandbox.endpoints.get(home.kind), message);
  if (aboutCase || sandbox.app.config.ownDatabases.length === 0) return aboutCase;
  if (/^operator does not exist:.* text\b/.test(message)) {
    return text(
      'An enum from another database is read as text. Cast the other value too, as in status::text.',
      '来自其他数据库的枚举按文本读取。请把另一个值也转换为文本，例如 status::text。',
    );
  }
  const table =
    /^(?:relation|Table) ["'](?:.*\.)?(.+)["'] does(?: not|n't) exist/.exec(message)?.[1] ??
    unknown.find(([database]) => message === `Unknown database '${database}'`)?.at(-1);
  if (!table) return undefined;
  const quote = (name: string): string => (/^[a-z_][a-z\d_]*$/.test(name) ? name : quoteName(name, home.dialect));
  const databases = databasesOf(sandbox);
  for (const database of databases) {
    if (!(await findTable(database, table))) continue;
    const name = `${quote(database.name)}.${quote(table)}`;
    return text(
      `The database "${database.name}" has this table. Write ${name}.`,
      `该表位于数据库“${database.name}”中，请写成 ${name}。`,
    );
  }
  const names = [...new Set(databases.map(({ name }) => quote(name)))];
  return text(
    `Check the name. Write another service's table as <database>.<table>. The databases are ${names.join(', ')}.`,
    `请检查名称。其他服务的表应写成 <数据库>.<表>。现有的数据库为 ${names.join('、')}。`,
  );
}
