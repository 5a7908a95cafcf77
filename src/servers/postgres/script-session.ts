/** Runs a script as psql does, and adapts what ties a dump to its original server. */
import { isUtf8 } from 'node:buffer';
import type { DatabaseError } from 'pg';
import { guessEncoding } from '../../common/platform/files/text-encoding.ts';
import { type ScriptStatement, splitScript, withIfExists } from '../../common/sql/script.ts';
import { text } from '../../common/text/text.ts';
import type { Endpoint } from '../core/admin.ts';
import { dataTimeout } from '../core/app-data.ts';
import { created, readAsGbk, skipped, unsupportedCommand } from '../scripts/messages.ts';
import {
  lineBreaksIn,
  ScriptError,
  type ScriptOptions,
  type ScriptProblem,
  type ScriptSession,
  separator,
} from '../scripts/session.ts';
import { ScriptConnection } from './script-connection.ts';

const hour = 3_600_000;
/** The settings that only some servers accept. The file's encoding is applied when it is read. */
const dumpSetting =
  /^SET (NAMES|client_encoding|transaction_timeout|default_(tablespace|with_oids|toast_compression))\b/i;
const displayCommand = /^\\((un)?restrict|(un|p)?set|q?echo|warn|timing|encoding|conninfo|[atxl]|d[a-zS]*\+?)$/;
const identifier = '(?:"[^"]*")+|[^\\s;]+';

/** The first pattern that matches the SQLSTATE applies. */
const problems: readonly (readonly [ScriptProblem, RegExp])[] = [
  ['syntax', /^42601/],
  ['missing', /^(42P01|42703|42704|42883|3F000)/],
  ['database', /^(3D000|55006)/],
  ['exists', /^(42P0[467]|42701|42710|42723|23505)/],
  ['data', /^2[23]/],
  ['unavailable', /^(0A000|58P01)/],
];

export const problemOf = (code: string): ScriptProblem =>
  problems.find(([, codes]) => codes.test(code))?.[0] ?? 'other';

function failure(
  { code = '', message, position, where }: DatabaseError,
  { sql, line, rows }: ScriptStatement,
): ScriptError {
  const problem = message.endsWith('near ":"') ? 'command' : problemOf(code);
  const [context, row] = /^COPY .*?, line (\d+)/m.exec(where ?? '') ?? [];
  if (row && rows?.line) return new ScriptError(problem, message, rows.line + Number(row) - 1);
  // The server counts code points.
  let end = 0;
  for (let left = Number(position) - 1; left > 0; left--) end += (sql.codePointAt(end) ?? 0) > 0xffff ? 2 : 1;
  return new ScriptError(
    problem,
    context ? `${message} (${context})` : message,
    line + lineBreaksIn(sql.slice(0, end)),
  );
}

/** Returns the database in the arguments of `\connect`. The user, host and port are always the sandbox's. */
function connectTarget(argument: string): string {
  const word = new RegExp(`'[^']*'|${identifier}`).exec(argument.replace(/-reuse-previous=\w+/, ''))?.[0] ?? '-';
  const name = word.replace(/^(['"])(.*)\1$/, '$2').replaceAll('""', '"');
  const [, quoted, bare, inUrl] = /\bdbname=(?:'((?:\\.|[^'\\])*)'|(\S+))|:\/\/[^/]*\/([^?]+)/.exec(name) ?? [];
  return quoted?.replace(/\\(.)/g, '$1') ?? bare ?? inUrl ?? name;
}

export class PostgresScriptSession implements ScriptSession {
  readonly #endpoint: Endpoint;
  readonly #options: ScriptOptions;
  #connection: ScriptConnection;
  #used: string | undefined;
  #result: unknown[][] = [];
  #hasCreated = false;

  private constructor(connection: ScriptConnection, endpoint: Endpoint, options: ScriptOptions) {
    this.#connection = connection;
    this.#endpoint = endpoint;
    this.#options = options;
  }

  static async open(endpoint: Endpoint, options: ScriptOptions): Promise<ScriptSession> {
    return new PostgresScriptSession(await connect(endpoint, options), endpoint, options);
  }

  async read(bytes: Buffer): Promise<Generator<ScriptStatement, void>> {
    return splitScript(
      isUtf8(bytes) ? bytes.toString() : this.#decode(bytes),
      'postgres',
      () => this.#connection.escapes,
    );
  }

  #decode(bytes: Buffer): string {
    const declared = /^(?:SET client_encoding ?(?:=|TO)|\\encoding) ?'?(?!UTF)(\w+)/im.exec(
      bytes.toString('latin1'),
    )?.[1];
    const isGbk = !declared && guessEncoding(bytes) === 'gb18030';
    if (isGbk) this.#options.note(readAsGbk);
    try {
      const label = isGbk ? 'gb18030' : declared?.replace(/^WIN/i, 'windows-').replace('_', '-');
      return new TextDecoder(label, { fatal: true }).decode(bytes);
    } catch {
      const [valid = ''] = bytes.toString().split('\ufffd', 1);
      throw new ScriptError('encoding', text('the text is not UTF-8', '文本不是 UTF-8 编码'), lineBreaksIn(valid) + 1);
    }
  }

  async run(statement: ScriptStatement): Promise<void> {
    const { head, rows, isCommand } = statement;
    if (isCommand && !rows) return this.#command(statement);
    if (dumpSetting.test(head)) return;
    // A dump of another sandbox would replace the account that the service and the resets use.
    if (
      /^(?:DROP|ALTER) (?:ROLE|USER) (?:IF EXISTS )?(\w+)(?:$| .*\bPASSWORD\b)/i.exec(head)?.[1] === this.#endpoint.user
    )
      return this.#options.note(
        text("skipped, because it changes the sandbox's account", '已跳过：该语句会修改沙箱账号'),
      );
    if (rows?.isTerminated === false)
      throw new ScriptError('truncated', text('the data of COPY does not end with \\.', 'COPY 的数据没有以 \\. 结束'));
    this.#hasCreated ||= /^CREATE TABLE/i.test(head);
    const seen = new Set<string>();
    for (let sql: string | undefined = statement.sql.slice(isCommand ? 1 : 0); sql !== undefined; ) {
      try {
        this.#result = await this.#connection.run(sql, rows?.text);
        // The value is unusable until then, and repeating a batch of inserts would skip IDs.
        if (/^ALTER TYPE .* ADD VALUE/i.test(head)) await this.#connection.commitImplicit();
        return;
      } catch (caught) {
        const error = caught as DatabaseError;
        if (seen.has(error.message)) throw failure(error, statement);
        seen.add(error.message);
        sql = await this.#recover({ ...statement, sql }, error);
      }
    }
  }

  async runBatch(inserts: readonly ScriptStatement[]): Promise<boolean> {
    try {
      await this.#connection.run(inserts.map(({ sql }) => sql).join(separator));
      return true;
    } catch (caught) {
      const error = caught as DatabaseError;
      let position = Number(error.position);
      for (const [i, insert] of inserts.entries()) {
        const length = [...insert.sql].length + separator.length;
        if (error.position ? position <= length : i === this.#connection.inserted)
          throw failure(Object.assign(error, { position: String(position) }), insert);
        position -= length;
      }
      throw error;
    }
  }

  async #command(statement: ScriptStatement): Promise<void> {
    const [, name = '', argument = ''] = /^([^\s;]*)(.*)/.exec(statement.sql) ?? [];
    if (name === '\\gexec') {
      for (const value of this.#result.flat())
        for (const one of splitScript(String(value ?? ''), 'postgres'))
          await this.run({ ...one, line: statement.line });
    } else if (/^\\c(onnect)?$/.test(name) && !/^\s*:/.test(argument)) {
      const target = connectTarget(argument);
      if (target !== '-') this.#used = target;
      await this.#switchTo(this.#database).catch(async (error: DatabaseError) => {
        await this.#recover(statement, error);
        await this.#switchTo(this.#database);
      });
    } else if (!displayCommand.test(name) && !/^\\g;?$/.test(statement.head)) throw unsupportedCommand(name);
  }

  /** Returns the SQL to try next, or undefined if the statement is not needed. */
  async #recover(statement: ScriptStatement, error: DatabaseError): Promise<string | undefined> {
    const { sql, head } = statement;
    const { code = '', message } = error;
    const { note, isLate } = this.#options;
    const { escapeIdentifier } = this.#connection.client;
    // pg_dump --clean starts by removing objects that a new database does not have.
    const isRemoval =
      /^DROP [^,(]*(\(|$)|^SELECT pg_catalog\.lo_unlink\('/i.test(head) ||
      (!this.#hasCreated && /^ALTER TABLE (ONLY )?\S+\.[^,]* DROP [^,]*$/i.test(head));
    const isAbsent = /^(42P01|42704|42883|3[DF]000)/.test(code);
    if (isAbsent && !isRemoval && withIfExists(sql) !== sql) return withIfExists(sql);
    if ((isAbsent && isRemoval) || /^(schema "public"|\w+ "plpgsql"|database ".*") already exists$/.test(message))
      return void note(skipped(message));
    const [, kind, name = ''] = /^(role|database) "(.*)" does not exist$/.exec(message) ?? [];
    if (kind === 'role' || (kind && !isLate)) {
      // Views and functions run with their owner's privileges, which a dump does not contain.
      const isOwner = kind === 'role' && (name === 'postgres' || /\b(OWNER|AUTHORIZATION)\b|^SET /i.test(sql));
      await this.#connection.run(`CREATE ${kind} ${escapeIdentifier(name)}${isOwner ? ' SUPERUSER' : ''}`);
      note(created(name));
      return sql;
    }
    if (/^cannot drop role .* required by the database system$/.test(message)) return void note(skipped(message));
    if (/^role ".*" already exists$/.test(message)) return sql.replace(/^CREATE/i, 'ALTER');
    if (message === 'cannot drop the currently open database' && !isLate) {
      await this.#switchTo('template1');
      await this.#connection.run(sql);
      await this.#connection.run(`CREATE DATABASE ${escapeIdentifier(this.#database)}`);
      return void (await this.#switchTo(this.#database));
    }
    const plain = new RegExp(`^CREATE DATABASE (?:${identifier})`, 'i').exec(head)?.[0];
    if (!plain || message.startsWith('syntax') || !/locale|collat|ctype|encoding|ICU|tablespace/i.test(message))
      throw failure(error, statement);
    note(text(`the database gets the default options (${message})`, `数据库改用默认选项（${message}）`));
    return plain + (/ TEMPLATE[ =]+\S+/i.exec(head)?.[0] ?? '');
  }

  get #database(): string {
    return this.#used ?? this.#endpoint.database ?? '';
  }

  async #switchTo(database: string): Promise<void> {
    const previous = this.#connection;
    await previous.commit();
    this.#connection = await connect({ ...this.#endpoint, database }, this.#options);
    await previous.close();
  }

  async finish(): Promise<string | undefined> {
    await this.#connection.commit();
    return this.#used;
  }

  close(): Promise<void> {
    return this.#connection.close();
  }
}

function connect(endpoint: Endpoint, { isLate }: ScriptOptions): Promise<ScriptConnection> {
  return ScriptConnection.open(endpoint, isLate ? dataTimeout : hour);
}
