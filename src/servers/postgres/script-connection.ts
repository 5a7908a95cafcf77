/**
 * Runs a script's statements in one transaction where it can, as migration tools do, because deferred constraints and
 * SET LOCAL depend on that. A savepoint before each statement keeps a failure from undoing the earlier ones.
 */
import type { Client, DatabaseError } from 'pg';
import { analyzeStart } from '../../common/sql/predicates.ts';
import type { Endpoint } from '../core/admin.ts';
import { connectPostgres, disconnect } from './connection.ts';

const savepoint = 'SAVEPOINT distributed_lab;';
/** The errors of a statement that cannot run in a transaction, or needs the earlier statements to be committed. */
const needsCommit = ['25001', '2D000', '55P04', '55006', '53200'];
const chunkBytes = 1 << 20;

interface CopyConnection {
  sendCopyFromChunk(chunk: Buffer): void;
  endCopyFrom(): void;
}

export class ScriptConnection {
  readonly client: Client;
  /** Whether a backslash escapes in an ordinary string. */
  escapes = false;
  /** The number of INSERT statements that the latest {@link run} completed. */
  inserted = 0;
  readonly #timeout: number;
  #isInTransaction = false;
  /** Whether the open transaction was started here and not by the script. */
  #isImplicit = false;
  #hasSavepoint = false;

  private constructor(client: Client, timeout: number) {
    this.client = client;
    this.#timeout = timeout;
    client.connection.on('readyForQuery', ({ status }) => {
      this.#isInTransaction = status !== 'I';
    });
    client.connection.on('commandComplete', ({ text }) => {
      if (text.startsWith('INSERT')) this.inserted++;
    });
    client.connection.on('parameterStatus', ({ parameterName, parameterValue }) => {
      if (parameterName === 'standard_conforming_strings') this.escapes = parameterValue === 'off';
    });
  }

  /** @param timeout the limit for one statement, in milliseconds */
  static async open(endpoint: Endpoint, timeout: number): Promise<ScriptConnection> {
    return new ScriptConnection(await connectPostgres(endpoint), timeout);
  }

  /**
   * Returns the statement's rows.
   * @param input the data for `COPY … FROM stdin`
   */
  async run(sql: string, input?: string): Promise<unknown[][]> {
    this.inserted = 0;
    const release = this.#hasSavepoint ? `RELEASE ${savepoint}` : '';
    const { kind, words } = analyzeStart(sql, 'postgres');
    if (kind === 'transaction' || (kind === 'session' && words[1] === 'TRANSACTION')) {
      if (this.#isImplicit) await this.commit();
      else if (release) await this.#query(release);
      this.#hasSavepoint = false;
      return this.#query(sql);
    }
    const prefix = (this.#isInTransaction ? release : 'BEGIN; SET LOCAL synchronous_commit = off;') + savepoint;
    this.#isImplicit ||= !this.#isInTransaction;
    this.#hasSavepoint = true;
    try {
      return await this.#query(prefix + sql, input);
    } catch (caught) {
      const error = caught as DatabaseError;
      if (error.position) error.position = String(Number(error.position) - prefix.length);
      // After a syntax error, even the prefix may not have run, so the script cannot continue.
      if (!error.severity || error.code === '42601') throw error;
      await this.#query(`ROLLBACK TO ${savepoint}`).catch(() => Promise.reject(error));
      if (!this.#isImplicit || !needsCommit.includes(error.code ?? '')) throw error;
      await this.commit();
      this.inserted = 0;
      return this.#query(sql, input);
    }
  }

  async commitImplicit(): Promise<void> {
    if (this.#isImplicit) await this.commit();
  }

  async commit(): Promise<void> {
    this.#isImplicit = this.#hasSavepoint = false;
    if (this.#isInTransaction) await this.#query('COMMIT');
  }

  close(): Promise<void> {
    return disconnect(this.client);
  }

  async #query(text: string, input?: string): Promise<unknown[][]> {
    const { Query } = (await import('pg')).default;
    return new Promise((resolve, reject) => {
      const config = { text, rowMode: 'array' };
      const query = new Query(config, (error, result) =>
        error ? reject(error) : resolve([result].flat().at(-1)?.rows ?? []),
      );
      const handleCopyInResponse = (connection: CopyConnection): void => {
        const bytes = Buffer.from(input ?? '');
        for (let at = 0; at < bytes.length; at += chunkBytes)
          connection.sendCopyFromChunk(bytes.subarray(at, at + chunkBytes));
        connection.endCopyFrom();
      };
      this.client.query(
        Object.assign(query, { query_timeout: this.#timeout }, input !== undefined && { handleCopyInResponse }),
      );
    });
  }
}
