/**
 * Makes Postgres reject a statement. The statement is replaced with a request that fails, so the server itself aborts
 * the transaction and skips the rest of the pipeline. Only the code and text of the server's error are then changed.
 * For 57P01, the backend terminates itself. Source: https://www.postgresql.org/docs/current/protocol-flow.html
 */

import { isCommit, newSession, postgresErrors, sessionAfter } from '../../common/servers/sql-error-rules.ts';
import { analyze } from '../../common/sql/analyze.ts';
import { statementPhrase } from '../../common/sql/predicates.ts';
import { type ErrorRewriter, marker, type TakeError } from '../core/error-injector.ts';
import { FieldReader } from '../instrumentation/wire/field-reader.ts';
import { lengthPrefixed, MessageRewriter } from '../network/message-rewriter.ts';
import { encode, framing, headerLength, readError, startupCodes, typeOf } from './connector/messages.ts';

const messages: Readonly<Record<string, string>> = {
  '57P01': 'terminating connection due to administrator command',
  '40001': 'could not serialize access due to concurrent update',
  '40P01': 'deadlock detected',
  '57014': 'canceling statement due to statement timeout',
};
const dependencyMessage = 'could not serialize access due to read/write dependencies among transactions';

const query = (sql: string): Buffer => encode('Q', `${sql}\0`);

/** Ends the transaction in any state. The syntax error marks the first of the responses to hide from the client. */
const hiddenRollback = [query(`${marker}rollback`), query('ROLLBACK')];
/** The Terminate message ends the session even if the role may not call the function. */
const terminate = [query('SELECT pg_catalog.pg_terminate_backend(pg_catalog.pg_backend_pid())'), encode('X')];
const markerPattern = new RegExp(`${marker}(\\w+)`);

export class PostgresErrorRewriter implements ErrorRewriter {
  readonly requests = new MessageRewriter(
    lengthPrefixed((header) => framing.lengthAt(header, 0)),
    (message) => this.#onRequest(message),
  );
  readonly replies = new MessageRewriter(
    lengthPrefixed((header) => (this.#isNegotiating ? 1 : framing.lengthAt(header, 0))),
    (message) => this.#onResponse(message),
  );
  readonly #take: TakeError;
  /** The SQL of prepared statements and portals. A key is 'S' or 'P' followed by the name, as in a Close message. */
  readonly #sql = new Map<string, string>();
  #session = newSession;
  /** The server responds to an encryption request with a single byte. */
  #isNegotiating = false;
  /** Whether the transaction or pipeline has failed, so that the server runs no statements. */
  #hasFailed = false;
  /** Whether responses are hidden until the next error. */
  #isHiding = false;
  #isTerminating = false;
  #wasSerializable = false;

  constructor(take: TakeError) {
    this.#take = take;
  }

  #onRequest(message: Buffer): readonly Buffer[] {
    // Writing to the closed socket would cause a reset, which can overtake the error.
    if (this.#isTerminating) return [];
    const fields = new FieldReader(message, headerLength);
    switch (typeOf(message)) {
      case '\0':
        this.#isNegotiating = [startupCodes.ssl, startupCodes.gss].some((code) => code === message.readInt32BE(4));
        break;
      case 'P':
        this.#sql.set(`S${fields.terminated()}`, fields.terminated());
        break;
      case 'B':
        this.#sql.set(`P${fields.terminated()}`, this.#sql.get(`S${fields.terminated()}`) ?? '');
        break;
      case 'C':
        this.#sql.delete(fields.terminated());
        break;
      case 'Q':
        return this.#onStatement(message, fields.terminated());
      case 'E': {
        const portal = `P${fields.terminated()}`;
        const sql = this.#sql.get(portal) ?? '';
        // Another Execute for this portal would only fetch more rows.
        this.#sql.delete(portal);
        return this.#onStatement(message, sql);
      }
    }
    return [message];
  }

  #onStatement(message: Buffer, sql: string): readonly Buffer[] {
    const [session, hasFailed] = [this.#session, this.#hasFailed];
    const analysis = analyze(sql, 'postgres');
    const error = this.#take([analysis.verb, statementPhrase(analysis)], () =>
      postgresErrors(sql, session).filter((code) => !hasFailed || code === '57P01'),
    );
    if (!error) {
      this.#session = sessionAfter(session, sql);
      return [message];
    }
    if (error === '57P01') {
      this.#isTerminating = true;
      return [...hiddenRollback, ...terminate];
    }
    this.#wasSerializable = (session.transaction?.isolation ?? session.defaultIsolation) === 'serializable';
    // Select an unknown column or execute an unknown portal. The client's Parse and Bind messages still take effect,
    // so its statement cache stays valid.
    const name = `${marker}${error}`;
    const failing = typeOf(message) === 'Q' ? query(`SELECT "${name}"`) : encode('E', `${name}\0\0\0\0\0`);
    if (!isCommit(sql)) return [failing];
    this.#session = sessionAfter(session, 'ROLLBACK');
    return [...hiddenRollback, failing];
  }

  #onResponse(message: Buffer): readonly Buffer[] {
    const type = typeOf(message);
    if (this.#isNegotiating) {
      this.#isNegotiating = false;
      if (type !== 'N') this.requests.isOpaque = this.replies.isOpaque = true;
      return [message];
    }
    if (type === 'E') return this.#onError(message);
    if (type === 'Z') this.#hasFailed = message.toString('latin1', headerLength) === 'E';
    // Notifications and parameter changes are not responses to a request.
    return this.#isHiding && type !== 'A' && type !== 'S' ? [] : [message];
  }

  #onError(message: Buffer): readonly Buffer[] {
    this.#hasFailed = true;
    const { error, isFatal } = readError(new FieldReader(message, headerLength));
    if (isFatal) return [message];
    if (this.#isHiding && this.#isTerminating) return [this.#errorResponse('FATAL', '57P01')];
    const code = markerPattern.exec(error.message)?.[1] ?? '';
    this.#isHiding = code === 'rollback';
    if (this.#isHiding) return [];
    return [Object.hasOwn(messages, code) ? this.#errorResponse('ERROR', code) : message];
  }

  #errorResponse(severity: string, code: string): Buffer {
    const message = code === '40001' && this.#wasSerializable ? dependencyMessage : messages[code];
    return encode('E', `S${severity}\0V${severity}\0C${code}\0M${message}\0\0`);
  }
}
