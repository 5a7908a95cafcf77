/**
 * Reads the server's responses. Each reader is a generator that receives one packet per `yield`, and returns after the
 * last packet of its response. The decoder handles ERR packets, which can end any response.
 * Source: https://mariadb.com/kb/en/result-set-packets/
 */
import type { Capabilities } from './handshake.ts';
import { type Completion, type Packet, readEof, readOk, responses, statusFlags } from './packets.ts';
import type { Statement } from './statement.ts';
import { type Column, readColumn } from './values.ts';

/** Yields 'input' if the server is waiting for data from the client. */
export type ResponseReader<T = void> = Generator<'input' | undefined, T, Packet>;

export interface ResultListener {
  row(packet: Packet): void;
  /** Called at the end of each result. */
  completed(completion: Completion, isResultSet: boolean): void;
}

/** Skips the authentication exchange, including any switch to another plugin. */
export function* readAuthentication(): ResponseReader<Completion> {
  let packet = yield;
  while (packet.type !== responses.ok) packet = yield 'input';
  return readOk(packet);
}

/** Reads the response to a command such as COM_PING. */
export function* readAcknowledgment(): ResponseReader<Completion | undefined> {
  const packet = yield;
  return packet.type === responses.ok ? readOk(packet) : undefined;
}

function* readColumns(count: number, { extendedMetadata }: Capabilities): ResponseReader<Column[]> {
  const columns: Column[] = [];
  while (columns.length < count) columns.push(readColumn(yield, extendedMetadata));
  return columns;
}

/** Reads the response to COM_STMT_PREPARE, and returns the statement's ID. */
export function* readPreparation(statement: Statement, capabilities: Capabilities): ResponseReader<number> {
  const packet = yield;
  packet.skip(1);
  const [id, columnCount, parameterCount] = [packet.uint(4), packet.uint(2), packet.uint(2)];
  statement.parameterCount = parameterCount;
  yield* readColumns(parameterCount, capabilities);
  if (parameterCount > 0 && !capabilities.deprecateEof) yield;
  statement.columns = yield* readColumns(columnCount, capabilities);
  if (columnCount > 0 && !capabilities.deprecateEof) yield;
  return id;
}

/** Reads rows up to the packet that ends them. */
export function* readRows(listener: ResultListener, { deprecateEof }: Capabilities): ResponseReader<Completion> {
  let packet = yield;
  for (; !packet.isEof; packet = yield) listener.row(packet);
  const completion = deprecateEof ? readOk(packet) : readEof(packet);
  listener.completed(completion, true);
  return completion;
}

/** Reads all results of a statement. */
export function* readResults(
  statement: Statement,
  listener: ResultListener,
  capabilities: Capabilities,
): ResponseReader {
  let completion: Completion;
  do {
    let packet = yield;
    if (packet.type === responses.localInfile) packet = yield 'input';
    if (packet.type === responses.ok) {
      completion = readOk(packet);
      listener.completed(completion, false);
    } else completion = yield* readResultSet(packet, statement, listener, capabilities);
  } while (completion.status & statusFlags.moreResults);
}

function* readResultSet(
  header: Packet,
  statement: Statement,
  listener: ResultListener,
  capabilities: Capabilities,
): ResponseReader<Completion> {
  const count = header.encodedInt() ?? 0;
  const hasColumns = !capabilities.cacheMetadata || header.uint(1) === 1;
  if (hasColumns) statement.columns = yield* readColumns(count, capabilities);
  if (!capabilities.deprecateEof) {
    const completion = readEof(yield);
    // The rows of a cursor are sent only in response to COM_STMT_FETCH.
    if (completion.status & statusFlags.cursorExists) {
      listener.completed(completion, true);
      return completion;
    }
  }
  return yield* readRows(listener, capabilities);
}
