/** What a program and its Postgres say to each other. Source: https://www.postgresql.org/docs/current/protocol-flow.html */
import { toldRows } from '../../../clients/database.ts';
import { Fields } from '../../../clients/programs/fields.ts';
import type { Frame, Heard, Reader, Request, Wire } from '../../../clients/programs/wire.ts';
import { valuesOf } from './values.ts';

/** The head of a message: its letter and its length, bytes. */
const head = 5;
/** Of a message that is read, bytes. */
const longest = 64 * 2 ** 20;
/** Parse, Bind, Describe, Close: they go with what follows. */
const preparing = 'PBDC';
const flush = Buffer.from('H\0\0\0\x04');

export const addresses: Wire['addresses'] = ({ host, port, user = '', password = '', database = '' }, client) => {
  const [who, secret, name, path] = [user, password, client, database].map(encodeURIComponent);
  const at = `${host}:${port}/${path}?sslmode=disable`;
  return {
    URL: `postgresql://${who}:${secret}@${at}&application_name=${name}`,
    JDBC_URL: `jdbc:postgresql://${at}&user=${who}&password=${secret}&ApplicationName=${name}`,
  };
};

export const readers: Wire['readers'] = () => () => new Connection();

interface Message {
  readonly type: string;
  readonly fields: Fields;
  readonly end: number;
}

/** Those that are there to their ends. */
function* messagesOf(bytes: Buffer): Generator<Message> {
  for (let from = 0; from + head <= bytes.length; ) {
    const length = bytes.readInt32BE(from + 1);
    if (length < 4 || length > longest) throw new RangeError(`${length} is no length.`);
    const end = from + 1 + length;
    if (end > bytes.length) return;
    yield { type: bytes.toString('latin1', from, from + 1), fields: new Fields(bytes.subarray(from, end), head), end };
    from = end;
  }
}

interface Statement {
  readonly sql: string;
  types: readonly number[];
  /** The server tells them once, and a library remembers. */
  columns: readonly { readonly name: string; readonly type: number }[];
}

/** A statement with its values. */
interface Portal {
  readonly statement: Statement;
  readonly values: readonly unknown[];
  /** Of its columns. */
  readonly formats: readonly number[];
}

const statementOf = (sql: string, types: readonly number[] = []): Statement => ({ sql, types, columns: [] });
const unbound = (statement: Statement): Portal => ({ statement, values: [], formats: [] });

class Connection implements Reader {
  readonly #statements = new Map<string, Statement>();
  readonly #portals = new Map<string, Portal>();
  /** What the server's next messages are about. */
  #current = unbound(statementOf(''));
  /** Letters of the messages that end the reply. */
  #endsWith = '';
  #result = { rows: [] as object[], rowCount: 0 };
  /** From an error until the server is ready again; meanwhile it skips what it is sent. */
  #error: string | undefined;
  /** It has asked for encryption, which a bare byte answers. */
  #negotiates = false;

  frame(bytes: Buffer): Frame | undefined {
    // The first messages have no letter, and are short.
    if (bytes[0] === 0) {
      const end = bytes.length < 4 ? Number.POSITIVE_INFINITY : Math.max(4, bytes.readInt32BE());
      return end > bytes.length ? undefined : { end };
    }
    let executed: Frame | undefined;
    for (const { type, end } of messagesOf(bytes)) {
      // Without a BEGIN the commit comes at the Sync, and may fail there.
      if (executed) return type === 'S' ? { end } : executed;
      if (type === 'E') executed = { end };
      else if (!preparing.includes(type)) return { end };
    }
    return undefined;
  }

  request(bytes: Buffer): Request | undefined {
    this.#negotiates = bytes[0] === 0 && bytes.length === 8;
    if (bytes[0] === 0) return undefined;
    const types = Array.from(messagesOf(bytes), (message) => this.#note(message)).join('');
    const { statement, values } = this.#current;
    const runs = /[QE]/.test(types) && this.#error === undefined;
    // Pools try a connection with an empty statement, or a comment.
    const isTold = runs && !/^\s*(;|--.*)?\s*$/.test(statement.sql);
    const command = isTold ? { command: { operation: 'postgres.query', args: [statement.sql, ...values] } } : {};
    this.#result = { rows: [], rowCount: 0 };
    // After a 'G' the server waits for the rows of a COPY.
    this.#endsWith = /[QS]$/.test(types) ? 'ZG' : runs ? 'CIsEG' : '';
    if (this.#endsWith === '') return undefined;
    return types.endsWith('E') ? { ...command, prompt: flush } : command;
  }

  /** Takes note of a message of the program; returns its letter. */
  #note({ type, fields }: Message): string {
    const named = (): Statement => this.#statements.get(fields.terminated()) ?? statementOf('EXECUTE');
    const formats = (): number[] => fields.list(2, () => fields.int(2));
    if (type === 'Q') this.#current = unbound(statementOf(fields.terminated()));
    else if (type === 'E') this.#current = this.#portals.get(fields.terminated()) ?? unbound(statementOf('FETCH'));
    else if (type === 'D' && String(fields.take(1)) === 'S') this.#current = unbound(named());
    else if (type === 'P') {
      const [name, sql, types] = [fields.terminated(), fields.terminated(), fields.list(2, () => fields.int())];
      this.#statements.set(name, statementOf(sql, types));
    } else if (type === 'B') {
      const [name, statement] = [fields.terminated(), named()];
      this.#portals.set(name, { statement, values: valuesOf(fields, statement.types, formats()), formats: formats() });
    }
    return type;
  }

  hear(bytes: Buffer): Heard | undefined {
    if (this.#negotiates && bytes.length > 0) {
      this.#negotiates = false;
      return { end: 1 };
    }
    const [message] = messagesOf(bytes);
    if (!message) return undefined;
    const { type, end } = message;
    this.#gather(message);
    const refusal = this.#error;
    if (type === 'Z') this.#error = undefined;
    if (!this.#endsWith.includes(type)) return { end };
    this.#endsWith = '';
    return { end, reply: refusal === undefined ? { value: toldRows(this.#result) } : { refusal } };
  }

  /** Takes note of a message of the server. */
  #gather({ type, fields }: Message): void {
    const { statement, formats } = this.#current;
    if (type === 't') statement.types = fields.list(2, () => fields.int());
    else if (type === 'T') {
      statement.columns = fields.list(2, () => ({ name: fields.terminated(), type: fields.take(18).readInt32BE(6) }));
    } else if (type === 'D') {
      const types = statement.columns.map((column) => column.type);
      const named = valuesOf(fields, types, formats).map((value, i) => [statement.columns[i]?.name ?? i, value]);
      this.#result.rows.push(Object.fromEntries(named));
    } else if (type === 'C') this.#result.rowCount = Number(/\d+$/.exec(fields.terminated()) ?? this.#result.rowCount);
    else if (type === 'E') {
      let field = fields.terminated();
      while (!field.startsWith('M')) field = fields.terminated();
      this.#error = field.slice(1);
    }
  }
}
