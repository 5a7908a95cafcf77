/** A text or prepared statement. Source: https://mariadb.com/kb/en/com_stmt_execute/ */

import { analyze } from '../../../common/sql/analyze.ts';
import { mayControlTransaction } from '../../../common/sql/forms.ts';
import { tokenize } from '../../../common/sql/tokens.ts';
import { redacted } from '../../instrumentation/wire/decoder.ts';
import { commands, type Packet, type ServerError } from './packets.ts';
import { type ParameterType, readTypes } from './parameters.ts';
import { type Column, isBitSet, readBinaryValue, unlessTruncated } from './values.ts';

const mayContainPassword =
  /\b((create|alter)\s+(or\s+replace\s+)?(user|server)|grant|set\s+password|change\s+master)\b|\b(old_)?password\s*\(/i;
const bulkSendsTypes = 128;
/** The number of bytes to keep of a parameter that is sent separately. */
const maxLongData = 1024;

/** Returns whether a statement only configures a new connection or reads its settings, as drivers do on their own. */
export function isConnectionSetup(sql: string): boolean {
  const statement = sql.replace(/^\s*\/\*.*?\*\//s, '').trim();
  const setting = /^set\s+(names\b|character_set_results\b|sql_mode\s*=\s*concat\(|@distributed_lab_client\b)/i;
  return !statement.includes(';') && (setting.test(statement) || /^select\s+@@[\w\s.,@]+$/i.test(statement));
}

export class Statement {
  readonly sql: string;
  /** The result columns. They are kept because the server may omit them when it executes the statement again. */
  columns: readonly Column[] = [];
  /** Set when the server has prepared the statement. */
  parameterCount: number | undefined;
  /** Set if the server could not prepare the statement. */
  error: ServerError | undefined;
  /** Whether the client has sent an execution, which it may do before the statement is prepared. */
  wasExecuted = false;
  /** A client may omit the types if they are the same as in the previous execution. */
  #types: readonly ParameterType[] = [];
  #longData: Map<number, string> | undefined;

  constructor(sql: string) {
    this.sql = sql;
  }

  /** The SQL text. If it contains an account's password, the password and everything after it are redacted. */
  get redactedSql(): string {
    const start = this.sql.search(mayContainPassword);
    if (start < 0) return this.sql;
    return (
      this.sql.slice(0, start) + this.sql.slice(start).replace(/\b(identified|\w*password)\b.*/is, `$1 ${redacted}`)
    );
  }

  /** Returns the verb that corresponds to each result, or an empty list if no statement controls a transaction. */
  transactionVerbs(): string[] {
    if (!mayControlTransaction.test(this.sql)) return [];
    const { statements } = analyze(this.sql, 'mariadb');
    // A procedure or a compound statement returns any number of results.
    const end = statements.findIndex(({ verb }) => verb === 'CALL' || verb === 'BEGIN NOT ATOMIC');
    return statements.slice(0, end < 0 ? undefined : end).map(({ verb }) => verb);
  }

  /** Reads the rest of a COM_STMT_SEND_LONG_DATA packet, which supplies a parameter for the next execution. */
  addLongData(packet: Packet): void {
    const index = packet.uint(2);
    this.#longData ??= new Map();
    const value = `${this.#longData.get(index) ?? ''}${packet.rest()}`;
    this.#longData.set(index, value.length > maxLongData ? `${value.slice(0, maxLongData)}…` : value);
  }

  discardLongData(): void {
    this.#longData = undefined;
  }

  /**
   * Reads an execution after its statement ID. Returns a function that decodes the parameters, so that skipped commands
   * cost little. For a bulk execution, it returns the parameters of the first row.
   */
  bind(packet: Packet, queryAttributes: boolean): () => unknown[] {
    const count = this.parameterCount ?? tokenize(this.sql, 'mariadb').filter(({ text }) => text === '?').length;
    const longData = this.#longData;
    this.discardLongData();
    this.wasExecuted = true;
    if (count === 0) return () => [];
    let isNull: (index: number) => boolean;
    let hasTypes: boolean;
    let total = count;
    if (packet.type === commands.bulkExecute) {
      hasTypes = (packet.uint(2) & bulkSendsTypes) !== 0;
      isNull = () => packet.uint(1) !== 0;
    } else {
      // The cursor flags and the iteration count.
      packet.skip(5);
      // Attributes follow the statement's own parameters.
      if (queryAttributes) total = packet.encodedInt() ?? 0;
      const nulls = packet.take(Math.ceil(total / 8));
      hasTypes = packet.uint(1) === 1;
      isNull = (index) => isBitSet(nulls, index);
    }
    if (hasTypes) this.#types = readTypes(packet, total, queryAttributes);
    const read = (type: ParameterType, index: number): unknown =>
      longData?.get(index) ?? (isNull(index) ? null : readBinaryValue(packet, type));
    return () => this.#types.slice(0, count).map((type, i) => unlessTruncated(packet, () => read(type, i)));
  }

  /** The parameter types that the client last sent. */
  get types(): readonly ParameterType[] {
    return this.#types;
  }
}
