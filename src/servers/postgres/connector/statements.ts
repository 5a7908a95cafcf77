/** Classes that represent the statements, portals and results on a Postgres connection. */
import { maxRecordedRows, recordedRows } from '../../instrumentation/sql-database.ts';
import { type DecodedReply, type OnReply, redacted } from '../../instrumentation/wire/decoder.ts';
import type { FieldReader } from '../../instrumentation/wire/field-reader.ts';
import type { ServerError } from './messages.ts';
import { valuesOf } from './values.ts';

export class Statement {
  readonly sql: string;
  /** Connection pools send an empty statement or a comment as a heartbeat. */
  readonly isHeartbeat: boolean;
  parameterTypes: readonly number[];
  /**
   * The statement's result columns. The columns are cached because clients request a prepared statement's description
   * only once.
   */
  columns: readonly { readonly name: string; readonly type: number }[] = [];

  constructor(sql: string, parameterTypes: readonly number[] = []) {
    this.sql = sql;
    this.parameterTypes = parameterTypes;
    this.isHeartbeat = /^(;|--.*)?$/.test(sql.trim());
  }

  /**
   * The SQL text. If it sets a password for a role, user mapping or subscription, the password and everything after it
   * are redacted.
   */
  get redactedSql(): string {
    const start = this.sql.search(/\b(create|alter)\s+(role|user|group|subscription)\b/i);
    if (start < 0) return this.sql;
    const rest = this.sql.slice(start).replace(/\b(password\b|connection(?=\s*')).*/is, `$1 ${redacted}`);
    return this.sql.slice(0, start) + rest;
  }

  /** Reads a RowDescription. */
  describe(fields: FieldReader): void {
    this.columns = fields.list(2, () => ({ name: fields.terminated(), type: fields.take(18).readInt32BE(6) }));
  }
}

interface Binding {
  readonly values: readonly unknown[];
  readonly resultFormats: readonly number[];
}

/** A statement with its parameters, which are decoded only if they are needed. */
export class Portal {
  readonly statement: Statement;
  readonly #fields: FieldReader | undefined;
  #binding: Binding | undefined;

  /** @param fields The rest of the Bind message, after the portal and statement names. */
  constructor(statement: Statement, fields?: FieldReader) {
    this.statement = statement;
    this.#fields = fields;
  }

  get binding(): Binding {
    const fields = this.#fields;
    if (!fields) return { values: [], resultFormats: [] };
    const formats = (): number[] => fields.list(2, () => fields.int(Math.min(2, fields.remaining)));
    this.#binding ??= { values: valuesOf(fields, this.statement.parameterTypes, formats()), resultFormats: formats() };
    return this.#binding;
  }
}

const maxTags = 10_000;

/** Collects the server's response to one reported command. */
export class Result {
  error: ServerError | undefined;
  readonly #portal: Portal;
  readonly #onReply: OnReply;
  readonly #rows: object[] = [];
  readonly #tags: string[] = [];
  #rowsReceived = 0;
  #rowCount = 0;

  constructor(portal: Portal, onReply: OnReply) {
    this.#portal = portal;
    this.#onReply = onReply;
  }

  addRow(fields: FieldReader): void {
    if (++this.#rowsReceived > maxRecordedRows) return;
    const { columns } = this.#portal.statement;
    const types = columns.map((column) => column.type);
    const values = valuesOf(fields, types, this.#portal.binding.resultFormats);
    this.#rows.push(Object.fromEntries(values.map((value, index) => [columns[index]?.name ?? index, value])));
  }

  addTag(tag: string): void {
    if (this.#tags.length < maxTags) this.#tags.push(tag);
    this.#rowCount = Number(/\d+$/.exec(tag) ?? this.#rowCount);
  }

  report(transaction?: DecodedReply['transaction']): void {
    // A portal that stops at its row limit sends no command tag.
    const rowCount = this.#tags.length > 0 ? this.#rowCount : this.#rowsReceived;
    const { sql, redactedSql } = this.#portal.statement;
    // A syntax error can quote the password.
    const error = this.error && sql !== redactedSql ? { code: this.error.code, message: redacted } : this.error;
    const outcome = error ? { error } : { value: recordedRows({ rows: this.#rows, rowCount }) };
    this.#onReply({ ...outcome, tags: this.#tags, ...(transaction && { transaction }) });
  }
}
