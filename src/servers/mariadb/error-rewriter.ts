/**
 * Makes MariaDB or MySQL reject a statement, by replacing it with a KILL for the session's own query or connection.
 */

import type { ServerErrorCode } from '../../common/servers/server-errors.ts';
import { mariaDbErrors } from '../../common/servers/sql-error-rules.ts';
import { analyze } from '../../common/sql/analyze.ts';
import { statementPhrase } from '../../common/sql/predicates.ts';
import type { ErrorRewriter, TakeError } from '../core/error-injector.ts';
import { lengthPrefixed, MessageRewriter } from '../network/message-rewriter.ts';
import { clientTagPattern } from './client-name.ts';
import { MariaDbDecoder } from './connector/decoder.ts';
import {
  commandPacket,
  commands,
  framing,
  headerLength,
  maxPayload,
  Packet,
  queryPacket,
  responses,
  withPayload,
} from './connector/packets.ts';
import { encodeTypes, type ParameterType } from './connector/parameters.ts';
import { isConnectionSetup, type Statement } from './connector/statement.ts';

/** The payloads that replace the response to KILL CONNECTION, which MySQL reports only as an interrupted query. */
const fatalErrors: Partial<Record<ServerErrorCode, Buffer>> = {
  '1927': errorPayload(1927, '#70100Connection was killed'),
  '1053': errorPayload(1053, '#08S01Server shutdown in progress'),
};

function errorPayload(code: number, message: string): Buffer {
  return Buffer.concat([Buffer.of(responses.error, code & 0xff, code >> 8), Buffer.from(message)]);
}

export class MariaDbErrorRewriter implements ErrorRewriter {
  readonly requests = new MessageRewriter(
    lengthPrefixed((header) => framing.lengthAt(header, 0)),
    (packet) => [this.#onRequest(packet)],
  );
  readonly replies = new MessageRewriter(
    (chunk, from) => (this.#fatal ? this.#scanPacket(chunk, from) : chunk.length),
    (bytes) => {
      this.#decoder.fromServer(bytes);
      return [this.#fatal && bytes[headerLength] === responses.error ? withPayload(bytes, this.#fatal) : bytes];
    },
  );
  readonly #scanPacket = lengthPrefixed((header) => framing.lengthAt(header, 0));
  readonly #decoder = new MariaDbDecoder({
    admit: () => true,
    command: ({ args }) => {
      this.#decoded.push(String(args[0]));
      return () => {};
    },
  });
  readonly #decoded: string[] = [];
  /** Prepared statements whose last execution was replaced, so that the server did not receive its parameter types. */
  readonly #missingTypes = new WeakSet<Statement>();
  readonly #take: TakeError;
  #fatal: Buffer | undefined;

  constructor(take: TakeError) {
    this.#take = take;
  }

  #onRequest(packet: Buffer): Buffer {
    this.#decoded.length = 0;
    this.#decoder.fromClient(packet);
    const [tagged] = this.#decoded;
    if (tagged === undefined || packet[headerLength - 1] !== 0) return packet;
    // After a time skip, the connector also prefixes each statement with the current time.
    const sql = tagged.replace(clientTagPattern, '').replace(/^SET STATEMENT timestamp .*? FOR /, '');
    if (isConnectionSetup(sql)) return packet;
    const analysis = analyze(sql, 'mariadb');
    const error = this.#take([analysis.verb, statementPhrase(analysis)], () =>
      mariaDbErrors(sql, this.#decoder.isMySql),
    );
    const isExecution = packet[headerLength] === commands.execute;
    const statement = isExecution ? this.#decoder.statement(packet.readUInt32LE(headerLength + 1)) : undefined;
    if (!error) return statement && this.#missingTypes.delete(statement) ? withTypes(packet, statement.types) : packet;
    if (statement) this.#missingTypes.add(statement);
    this.#fatal = fatalErrors[error];
    return queryPacket(`KILL ${this.#fatal ? 'CONNECTION' : 'QUERY'} CONNECTION_ID()`, this.#decoder.queryAttributes);
  }
}

/** Adds the parameter types to a COM_STMT_EXECUTE packet that omits them. */
function withTypes(packet: Buffer, parameters: readonly ParameterType[]): Buffer {
  if (parameters.length === 0) return packet;
  const types = encodeTypes(parameters);
  const fields = new Packet(packet);
  // The command, the statement ID, the cursor flags and the iteration count.
  fields.skip(10);
  if (parameters[0]?.name) fields.encodedInt();
  // The flag follows the NULL bitmap.
  const flag = fields.skip(0) + Math.ceil(parameters.length / 8);
  if (packet[flag] !== 0 || packet.length + types.length >= maxPayload) return packet;
  const head = packet.subarray(headerLength + 1, flag);
  return commandPacket(commands.execute, head, Buffer.of(1), types, packet.subarray(flag + 1));
}
