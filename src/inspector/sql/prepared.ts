/** Tracks prepared transactions, which outlive their sessions. */
import type { TransactionRecord } from '../../common/protocol/inspector/records.ts';
import type { ChangeCause } from '../../common/protocol/inspector/state.ts';
import type { SampledPrepared } from '../../servers/core/sample-types.ts';
import type { SampleTime } from '../tracker.ts';
import { preparedId, type SqlTrackerContext } from './transaction.ts';

export class PreparedTransactions {
  readonly #context: SqlTrackerContext;
  readonly #records = new Map<string, TransactionRecord>();
  /**
   * The last time each transaction was prepared or resolved, keyed by global ID. These timestamps prevent an older
   * sample from overwriting newer state.
   */
  readonly #changedAt = new Map<string, number>();

  constructor(context: SqlTrackerContext) {
    this.#context = context;
  }

  prepared(gid: string, open: TransactionRecord, time: number): void {
    this.#changedAt.set(gid, time);
    this.#put(gid, this.#recordOf(gid, open, time), 'prepared', time);
  }

  resolved(gid: string, cause: ChangeCause, time: number): void {
    this.#changedAt.set(gid, time);
    this.#records.delete(gid);
    this.#context.removeTransaction(preparedId(this.#context.server, gid), cause, time);
  }

  sample(
    prepared: readonly SampledPrepared[],
    { from, to }: SampleTime,
    ownerOf: (session: string) => Partial<TransactionRecord>,
  ): void {
    for (const [gid, time] of this.#changedAt) if (time < from) this.#changedAt.delete(gid);
    const listed = new Set(prepared.map(({ gid }) => gid));
    for (const gid of this.#records.keys()) {
      if (!listed.has(gid) && !this.#changedAt.has(gid)) this.resolved(gid, 'seen', to);
    }
    for (const { gid, age = 0, tables, session } of prepared) {
      if (this.#changedAt.has(gid)) continue;
      const record = this.#records.get(gid) ?? this.#recordOf(gid, session ? ownerOf(session) : {}, to - age);
      this.#put(gid, { ...record, tables: [...tables] }, 'seen', to);
    }
  }

  #recordOf(gid: string, open: Partial<TransactionRecord>, time: number): TransactionRecord {
    const { server } = this.#context;
    const { client, line, since = time, statements = [], tables = [] } = open;
    const id = preparedId(server, gid);
    return {
      id,
      server,
      gid,
      client,
      line,
      since,
      state: 'prepared',
      stateSince: time,
      statements,
      tables,
      blockedBy: [],
    };
  }

  #put(gid: string, record: TransactionRecord, cause: ChangeCause, time: number): void {
    this.#records.set(gid, record);
    this.#context.putTransaction(record, cause, time);
  }
}
