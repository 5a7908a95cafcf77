/**
 * Makes MariaDB reject a statement, by replacing it with a KILL for the session's own query or connection. Responses
 * are not changed.
 */

import { serverErrors } from '../../common/protocol/server-errors.ts';
import { mariaDbErrors } from '../../common/protocol/sql-error-rules.ts';
import { analyze } from '../../common/sql/analyze.ts';
import { statementPhrase } from '../../common/sql/predicates.ts';
import type { ErrorRewriter, TakeError } from '../core/error-injector.ts';
import { lengthPrefixed, MessageRewriter } from '../network/message-rewriter.ts';
import { clientTagPattern } from './client-name.ts';
import { MariaDbDecoder } from './connector/decoder.ts';
import { commandPacket, commands, framing, headerLength, maxPayload, queryPacket } from './connector/packets.ts';
import { isConnectionSetup, type Statement } from './connector/statement.ts';

export class MariaDbErrorRewriter implements ErrorRewriter {
  readonly requests = new MessageRewriter(
    lengthPrefixed((header) => framing.lengthAt(header, 0)),
    (packet) => [this.#onRequest(packet)],
  );
  readonly replies = new MessageRewriter(
    (chunk) => chunk.length,
    (chunk) => {
      this.#decoder.fromServer(chunk);
      return [chunk];
    },
  );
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
    const error = this.#take([analysis.verb, statementPhrase(analysis)], () => mariaDbErrors(sql));
    const isExecution = packet[headerLength] === commands.execute;
    const statement = isExecution ? this.#decoder.statement(packet.readUInt32LE(headerLength + 1)) : undefined;
    if (!error) return statement && this.#missingTypes.delete(statement) ? withTypes(packet, statement.types) : packet;
    if (statement) this.#missingTypes.add(statement);
    return queryPacket(`KILL ${serverErrors[error].fatal ? 'CONNECTION' : 'QUERY'} CONNECTION_ID()`);
  }
}

/** Adds the parameter types to a COM_STMT_EXECUTE packet that omits them. */
function withTypes(packet: Buffer, types: Buffer): Buffer {
  // The flag follows the command, the statement ID, the cursor flags, the iteration count and the NULL bitmap.
  const flag = headerLength + 10 + ((types.length / 2 + 7) >> 3);
  if (packet[flag] !== 0 || packet.length + types.length >= maxPayload) return packet;
  const head = packet.subarray(headerLength + 1, flag);
  return commandPacket(commands.execute, head, Buffer.of(1), types, packet.subarray(flag + 1));
}
