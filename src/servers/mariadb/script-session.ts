/**
 * Runs a script as the mysql client does, and adapts what ties a dump to its original server. Statements are byte
 * strings, with one character for each byte, so the server receives every value exactly as it is in the file.
 */
import type { Connection as CoreConnection } from 'mysql2';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { closeOnError } from '../../common/platform/close-resource.ts';
import { replaceCode, type ScriptStatement, splitScript, withIfExists } from '../../common/sql/script.ts';
import { text } from '../../common/text/text.ts';
import type { Endpoint } from '../core/admin.ts';
import { dataTimeout } from '../core/app-data.ts';
import { created, skipped, unsupportedCommand } from '../scripts/messages.ts';
import {
  lineBreaksIn,
  ScriptError,
  type ScriptOptions,
  type ScriptProblem,
  type ScriptSession,
  separator,
} from '../scripts/session.ts';
import { connectMariaDb, disconnect } from './connection.ts';
import { byteString } from './script-encoding.ts';

/** MySQL 5 accepted zero dates and any row format. */
const setup = `SET NAMES utf8mb4, innodb_strict_mode = OFF,
  sql_mode = TRIM(',' FROM REPLACE(REPLACE(CONCAT(@@sql_mode, ','), 'NO_ZERO_DATE,', ''), 'NO_ZERO_IN_DATE,', ''))`;
const binaryCharset = 63;
const noBackslashEscapes = 0x200;

const accountPart = '(?:`[^`]*`|\'[^\']*\'|"[^"]*"|[\\w.%$-]+)';
const definer = new RegExp(
  `\\bDEFINER\\s*=\\s*${accountPart}(?:\\s*@\\s*${accountPart})?(?=(?:\\s|\\*/|/\\*!\\d*)*(?:SQL|VIEW|TRIGGER|PROCEDURE|FUNCTION|EVENT)\\b)`,
  'iy',
);
const replication =
  /^(SET (@@)?GLOBAL[. ]gtid_|CHANGE (MASTER|REPLICATION)\b|(START|STOP|RESET) (SLAVE|REPLICA|MASTER)\b)/i;
const ownPassword = /^(SET PASSWORD ?=|ALTER USER (CURRENT_USER|USER\())/i;
const account = /^((CREATE|ALTER|DROP|RENAME) (USER|ROLE)|GRANT|REVOKE|SET (PASSWORD|DEFAULT ROLE))\b/i;
const tableChange =
  /^(?:(?:CREATE|DROP|ALTER|LOCK|TRUNCATE) (?:TABLES?|(?:ALGORITHM.*? )?VIEW)(?: IF(?: NOT)? EXISTS)?|(?:INSERT|REPLACE)(?: IGNORE)? INTO|UPDATE|DELETE FROM) (?:`?([^`. (]+)`?\.)?/i;
/** Matches the database of the object that a statement creates or changes. */
const qualifier = /^[^('"]*?\b(?:INTO|UPDATE|FROM|TABLES?|VIEW|TRIGGER|PROCEDURE|FUNCTION|EXISTS) `?([\w-]+)`?\./i;

const problems: readonly (readonly [ScriptProblem, readonly number[]])[] = [
  ['syntax', [1064]],
  ['missing', [1146, 1054, 1305, 1824]],
  ['database', [1046, 1049]],
  ['exists', [1007, 1050, 1060, 1061, 1062, 1304, 1359]],
  ['data', [1048, 1136, 1264, 1265, 1292, 1364, 1366, 1406, 1451, 1452]],
  ['unavailable', [1115, 1128, 1193, 1235, 1273, 1286, 1911, 4161]],
];
const badText = /^(Incorrect string value|Invalid \w+ character string|Conversion from collation)/;

interface ServerError {
  readonly errno?: number;
  readonly sqlState?: string;
  readonly message: string;
}

const bytesOf = (value: string): string => Buffer.from(value).toString('latin1');

export const problemOf = (errno: number): ScriptProblem =>
  problems.find(([, codes]) => codes.includes(errno))?.[0] ?? 'other';

function failure({ errno = 0, message }: ServerError, line: number): ScriptError {
  const problem = badText.test(message) ? 'encoding' : problemOf(errno);
  const [, near, offset = 1] = (errno === 1064 && / near (.*) at line (\d+)$/s.exec(message)) || [];
  return new ScriptError(problem, near ? `syntax error near ${near}` : message, line + Number(offset) - 1);
}

export class MariaDbScriptSession implements ScriptSession {
  readonly #client: Connection;
  readonly #home: string;
  readonly #options: ScriptOptions;
  /** The qualifiers in the script, and whether each stands for the current database. */
  readonly #aliases = new Map<string, boolean>();
  #script = '';
  #escapes = true;
  #used: string | undefined;
  #hasDropped = false;

  private constructor(client: Connection, home: string, options: ScriptOptions) {
    this.#client = client;
    this.#home = home;
    this.#options = options;
  }

  static async open(endpoint: Endpoint, options: ScriptOptions): Promise<ScriptSession> {
    const session = new MariaDbScriptSession(await connectMariaDb(endpoint), endpoint.database ?? '', options);
    await closeOnError(session.#send(setup), () => session.close());
    return session;
  }

  async read(bytes: Buffer): Promise<Generator<ScriptStatement, void>> {
    this.#script = byteString(bytes, this.#options.note);
    return this.#statements(this.#script);
  }

  *#statements(script: string): Generator<ScriptStatement, void> {
    for (const statement of splitScript(script, 'mariadb', () => this.#escapes))
      yield statement.isCommand ? { ...statement, sql: Buffer.from(statement.sql, 'latin1').toString() } : statement;
  }

  async run(statement: ScriptStatement, rest: Iterator<ScriptStatement, void>): Promise<void> {
    const { head, line, isCommand } = statement;
    if (isCommand) throw unsupportedCommand(head.slice(0, 2));
    if (/^LOAD (DATA|XML) LOCAL\b/i.test(head)) throw unsupportedCommand('LOAD DATA LOCAL');
    // It would empty the password cache, which lets drivers log in to MySQL without TLS.
    if (/^FLUSH PRIVILEGES$/i.test(head)) return;
    if (replication.test(head) || ownPassword.test(head) || this.#changesSystemTable(head)) {
      return this.#options.note(
        text('skipped, because it changes replication or system tables', '已跳过：该语句会修改复制配置或系统表'),
      );
    }
    let sql: string | undefined = await this.#withoutAlias(statement);
    if (/^(CREATE|ALTER) .*DEFINER/i.test(head))
      sql = replaceCode(sql, definer, 'DEFINER=CURRENT_USER ', this.#escapes);
    const seen = new Set<string>();
    while (sql !== undefined) {
      const error = await this.#attempt(sql, head);
      if (!error) break;
      // Without DELIMITER, only the server can tell where the body of a routine ends.
      const next = error.errno === 1064 && / near '' at line \d+$/.test(error.message) && rest.next().value;
      if (next) sql += `;${'\n'.repeat(Math.max(0, next.line - line - lineBreaksIn(sql)))}${next.sql}`;
      else if (seen.has(error.message) || !error.sqlState) throw failure(error, line);
      else sql = await this.#recover({ ...statement, sql }, error);
      if (!next) seen.add(error.message);
    }
    if (/^USE\b/i.test(head)) this.#used = (await this.#rows('SELECT CAST(DATABASE() AS BINARY)'))[0]?.[0];
    this.#hasDropped ||= /^DROP (DATABASE|SCHEMA)\b/i.test(head);
  }

  async runBatch(inserts: readonly ScriptStatement[]): Promise<boolean> {
    const isSpecial = ({ sql, head }: ScriptStatement): boolean =>
      this.#changesSystemTable(head) || /\bCOLLATE\b/i.test(sql) || this.#hasSeveral(sql);
    // Outside strict mode, each statement's warnings must be read.
    if (inserts.some(isSpecial) || !String(await this.#rows('SELECT @@sql_mode')).includes('STRICT')) return false;
    for (const insert of inserts) if ((await this.#withoutAlias(insert)) !== insert.sql) return false;
    const { connection } = this.#client as unknown as { connection: CoreConnection };
    let done = 0;
    return new Promise((resolve, reject) => {
      connection
        .query(this.#encode(inserts.map(({ sql }) => sql).join(separator)), (error) =>
          error ? reject(failure(error, (inserts[done] ?? inserts.at(-1))?.line ?? 1)) : resolve(true),
        )
        .on('fields', () => done++);
    });
  }

  /** DBeaver creates tables under bare names, and then qualifies them with the name of their original database. */
  async #withoutAlias({ sql, head }: ScriptStatement): Promise<string> {
    const name = qualifier.exec(head)?.[1];
    if (!name) return sql;
    const prefix = `(?:\`${name}\`|${name})\\.`;
    if (!this.#aliases.has(name)) {
      const tables = await this.#rows(
        `SELECT table_name, table_schema = '${name}' FROM information_schema.tables WHERE table_schema IN (DATABASE(), '${name}')`,
      );
      const uses = this.#script.matchAll(new RegExp(`(?:INTO|UPDATE|--) ${prefix}\`?([^\\s\`(]+)`, 'gi'));
      const used = new Set(Array.from(uses, ([, table]) => table?.toLowerCase()));
      const isAlias =
        tables.every(([, isOwn]) => isOwn === '0') &&
        tables.some(([table = '']) => used.has(bytesOf(table).toLowerCase())) &&
        !new RegExp(`CREATE TABLE (?:IF NOT EXISTS )?${prefix}`, 'i').test(this.#script);
      this.#aliases.set(name, isAlias);
      if (isAlias) this.#options.note(text(`${name} is read as the current database`, `${name} 按当前数据库处理`));
    }
    return this.#aliases.get(name)
      ? replaceCode(sql, new RegExp(`(?<![\\w$.])${prefix}`, 'y'), '', this.#escapes)
      : sql;
  }

  #changesSystemTable(head: string): boolean {
    const target = tableChange.exec(head);
    return !!target && (target[1] ?? this.#used) === 'mysql';
  }

  #hasSeveral(sql: string): boolean {
    return sql.includes(';') && [...splitScript(sql, 'mariadb', () => this.#escapes)].length > 1;
  }

  async #attempt(sql: string, head: string): Promise<ServerError | undefined> {
    try {
      const warnings = await this.#send(sql);
      if (!warnings || !/^(INSERT|REPLACE|UPDATE) (?!IGNORE)/i.test(head)) return undefined;
      // Dumps turn off strict mode, so the server only warns when it damages a value.
      for (const [level, code, message = ''] of await this.#rows('SHOW WARNINGS')) {
        if (code === '1366' && badText.test(message)) return { message };
        if (level === 'Warning' && ['1264', '1265', '1366'].includes(code ?? ''))
          this.#options.note(text(message, message));
      }
      return undefined;
    } catch (error) {
      return error as ServerError;
    }
  }

  /** Returns the SQL to try next, or undefined if the statement is not needed. */
  async #recover({ sql, head, line }: ScriptStatement, error: ServerError): Promise<string | undefined> {
    const { note, isLate } = this.#options;
    const { errno = 0, message } = error;
    const name = /'([^']*)'$/.exec(message)?.[1] ?? '';
    // With another delimiter, a query can have several statements. Skipping it would lose some, and a retry repeat some.
    if (this.#hasSeveral(sql) && !/^CREATE [^;]*\b(PROCEDURE|FUNCTION|TRIGGER|EVENT)\b/i.test(head))
      throw failure(error, line);
    // Account syntax differs between versions, and the service gets its own account. The message could show a password.
    if (account.test(head)) return void note(skipped(`${account.exec(head)?.[0]}: ERROR ${errno}`));
    if ([1008, 1051, 1305, 1360, 4092].includes(errno) && withIfExists(sql) !== sql) return withIfExists(sql);
    if (errno === 1007 || errno === 1065) return void note(skipped(message));
    if (errno === 1049 && !isLate && /^(USE|CREATE|ALTER (DATABASE|SCHEMA))\b/i.test(head)) {
      await this.#createDatabase(name);
      note(created(name));
      return sql;
    }
    if (errno === 1231 && /^SET .*sql_mode/i.test(head) && /^NO_(AUTO_CREATE_USER|\w+_OPTIONS)$/i.test(name))
      return sql.replace(new RegExp(`,${name}|${name},?`, 'i'), '');
    const charset = errno === 1273 && /^(utf8(?:mb[34])?)_\w*(?:0900|uca1400)_\w+$/i.exec(name)?.[1];
    if (!charset) throw failure(error, line);
    // These are the other server's defaults, so they must be comparable with the columns that name no collation.
    const [[usual] = []] = await this.#rows(`SELECT COLLATION(_${charset}'')`);
    const substitute = /_ci$/i.test(name) ? usual : `${charset}_bin`;
    note(text(`the server lacks ${name}, so ${substitute} is used`, `服务器不支持 ${name}，改用 ${substitute}`));
    const collation = new RegExp(`(?=.?${name})(?<=(?:COLLATE|collation_\\w+)[\\s=]*)(['"\`]?)${name}\\b\\1`, 'iy');
    return replaceCode(sql, collation, ` ${substitute}`, this.#escapes);
  }

  async finish(): Promise<string | undefined> {
    await this.#send('COMMIT');
    if (this.#hasDropped) await this.#createDatabase(this.#home);
    return this.#used;
  }

  close(): Promise<void> {
    return disconnect(this.#client);
  }

  async #createDatabase(name: string): Promise<void> {
    await this.#send(`UNLOCK TABLES; CREATE DATABASE IF NOT EXISTS ${bytesOf(this.#client.escapeId(name))}`);
  }

  #encode(sql: string): { sql: string; timeout?: number } {
    // The driver encodes with this character set, and changes it after SET NAMES.
    this.#client.config.charsetNumber = binaryCharset;
    return {
      sql: Buffer.from(sql, 'latin1').toString('latin1'),
      ...(this.#options.isLate && { timeout: dataTimeout }),
    };
  }

  /** Returns the number of warnings. */
  async #send(sql: string): Promise<number> {
    const [result] = await this.#client.query<ResultSetHeader>(this.#encode(sql));
    if (Array.isArray(result)) return 0;
    this.#escapes = !(result.serverStatus & noBackslashEscapes);
    return result.warningStatus;
  }

  async #rows(sql: string): Promise<string[][]> {
    const [rows] = await this.#client.query({ sql, rowsAsArray: true, typeCast: (field) => field.string('utf8') });
    return rows as string[][];
  }
}
