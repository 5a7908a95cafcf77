/**
 * Makes MariaDB reject a statement, by replacing it with a KILL for the session's own query or connection. Responses
 * are not changed. Source: https://mariadb.com/kb/en/0-packet/
 */
import { lengthPrefixed, MessageRewriter } from '../../network/message-rewriter.ts';
import { verbOf } from '../../protocol/command-classification.ts';
import { serverErrors } from '../../protocol/server-errors.ts';
import { mariaDbErrors } from '../../protocol/sql-error-rules.ts';
import { dialectOf, statementPhrase } from '../../protocol/sql-statements.ts';
import type { ErrorRewriter, TakeError } from '../core/error-injector.ts';

/** Three bytes for the length, and one for the sequence number, which is 0 in the first packet of a command. */
const headerLength = 4;
const comQuery = 3;
const capabilities = { compress: 32, ssl: 2048 } as const;

function query(sql: string): Buffer {
  return Buffer.concat([Buffer.from([sql.length + 1, 0, 0, 0, comQuery]), Buffer.from(sql)]);
}

export class MariaDbErrorRewriter implements ErrorRewriter {
  readonly requests = new MessageRewriter(
    lengthPrefixed((header) => (header.length < headerLength ? undefined : headerLength + header.readUIntLE(0, 3))),
    (packet) => [this.#onRequest(packet)],
  );
  readonly replies = new MessageRewriter(
    (chunk) => chunk.length,
    (chunk) => [chunk],
  );
  readonly #take: TakeError;
  #isHandshake = true;

  constructor(take: TakeError) {
    this.#take = take;
  }

  #onRequest(packet: Buffer): Buffer {
    if (this.#isHandshake && packet.readUInt16LE(headerLength) & (capabilities.compress | capabilities.ssl))
      throw new Error('The connection is compressed or encrypted.');
    this.#isHandshake = false;
    if (packet[headerLength - 1] !== 0 || packet[headerLength] !== comQuery) return packet;
    // The connector prefixes each statement with the client's name and, after a time skip, with the current time.
    const sql = packet
      .toString('utf8', headerLength + 1)
      .replace(/^\/\*.*?\*\/( SET STATEMENT timestamp .*? FOR )?/, '');
    const error = this.#take([verbOf(sql), statementPhrase(sql, dialectOf('mariadb.query'))], () => mariaDbErrors(sql));
    return error ? query(`KILL ${serverErrors[error].fatal ? 'CONNECTION' : 'QUERY'} CONNECTION_ID()`) : packet;
  }
}
