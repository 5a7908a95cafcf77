/** The SQL tracker's state for an open or prepared transaction. */
import { callSiteOf } from '../../common/protocol/call-stack.ts';
import { recordId, type TransactionRecord } from '../../common/protocol/inspector/records.ts';
import type { ChangeCause } from '../../common/protocol/inspector/state.ts';
import type { SqlDialect } from '../../common/sql/tokens.ts';
import type { SampledSession } from '../../servers/core/sample-types.ts';
import type { TrackerContext } from '../tracker.ts';
import type { Command } from '../traffic.ts';

const retainedStatements = 200;
const publishedStatements = 12;

export interface Statement {
  readonly sql: string;
  readonly time: number;
  /** Absent if the statement is known only from a sample. */
  readonly dialect?: SqlDialect;
  origin?: Command['origin'];
  finished?: number;
}

/** Receives events only for transactions whose traffic was observed in full. */
export interface TransactionListener {
  statement(client: string, transaction: Transaction, statement: Statement): void;
  ended(client: string, transaction: Transaction, cause: ChangeCause, time: number): void;
}

export interface SqlTrackerContext extends TrackerContext {
  putTransaction(transaction: TransactionRecord, cause: ChangeCause, time: number): void;
  removeTransaction(id: string, cause: ChangeCause, time: number): void;
  readonly transactions: TransactionListener;
}

export const preparedId = (server: string, gid: string): string => recordId(server, `prepared:${gid}`);

export class Transaction {
  readonly id: string;
  readonly server: string;
  readonly session: string;
  readonly since: number;
  readonly statements: Statement[] = [];
  /** False for a single statement in autocommit mode. */
  explicit = false;
  state: TransactionRecord['state'] = 'active';
  stateSince: number;
  tables: readonly string[] = [];
  #wait: SampledSession['wait'];

  constructor(server: string, session: string, since: number) {
    this.id = recordId(server, session);
    this.server = server;
    this.session = session;
    this.since = since;
    this.stateSince = since;
  }

  add(statement: Statement): void {
    // Always keep the first statement, because it shows where the transaction begins in the source code.
    if (this.statements.push(statement) > retainedStatements) this.statements.splice(1, 1);
  }

  enter(state: TransactionRecord['state'], time: number, wait?: SampledSession['wait']): void {
    this.state = state;
    this.stateSince = time;
    this.#wait = wait;
  }

  toRecord(client: string | undefined): TransactionRecord {
    const { id, server, session, since, state, stateSince, statements } = this;
    const wait = this.#wait;
    return {
      id,
      server,
      client,
      session,
      task: statements.at(-1)?.origin?.task,
      line: statements.find(({ origin }) => origin?.line)?.origin?.line,
      since,
      state,
      stateSince,
      statements: statements.slice(-publishedStatements).map(({ sql, time, origin }, i, all) => ({
        sql,
        time,
        ...(i === all.length - 1 ? callSiteOf(origin) : { line: origin?.line }),
      })),
      tables: [...this.tables],
      waitingFor: wait && { type: wait.type, name: wait.name, ...(wait.isNameInferred && { inferred: true }) },
      blockedBy: (wait?.blockers ?? []).flatMap((blocker) => {
        if ('gid' in blocker) return { transaction: preparedId(server, blocker.gid), inferred: blocker.inferred };
        return wait?.type === 'advisory'
          ? []
          : { transaction: recordId(server, blocker.session), inferred: blocker.inferred };
      }),
    };
  }
}
