/**
 * Decodes the traffic on a proxied connection and reports it to the sink. Errors are caught so that they cannot affect
 * the connection.
 */

import type { InspectedProtocol } from '../../common/protocol/inspector/records.ts';
import { protocolOf } from '../../common/servers/server-kinds.ts';
import type { DecodedCommand, Decoder, DecoderListener, OnReply } from '../../servers/instrumentation/wire/decoder.ts';
import { MariaDbDecoder } from '../../servers/mariadb/connector/decoder.ts';
import { PostgresDecoder } from '../../servers/postgres/connector/decoder.ts';
import { RedisDecoder } from '../../servers/redis/connector/decoder.ts';
import { ZooKeeperDecoder } from '../../servers/zookeeper/connector/decoder.ts';
import type { Backlog } from '../backlog.ts';
import type { Command, Connection, TrafficSink } from '../traffic.ts';
import type { ClientFaults } from './client-faults.ts';
import type { Budget, limits } from './decoding-budget.ts';

type Side = 'fromClient' | 'fromServer';
type GapReason = Parameters<TrafficSink['gap']>[1];

export const decoders: Record<InspectedProtocol, new (listener: DecoderListener) => Decoder> = {
  redis: RedisDecoder,
  postgres: PostgresDecoder,
  zookeeper: ZooKeeperDecoder,
  mariadb: MariaDbDecoder,
};

/** How often a continuing gap is reported, in nanoseconds. */
const gapInterval = 500e6;
const never = Number.NEGATIVE_INFINITY;

export interface ReporterOptions {
  readonly connection: Connection;
  readonly sink: TrafficSink;
  readonly faults: ClientFaults;
  readonly budgets: Readonly<Record<keyof typeof limits, Budget>>;
  now(): number;
  readonly backlog: Pick<Backlog, 'add' | 'run'>;
  onSessionPassword?(session: string, password: Uint8Array): void;
  onError?(error: unknown): void;
}

export class Reporter implements DecoderListener {
  readonly #options: ReporterOptions;
  readonly #connection: Connection;
  #decoder: Decoder | undefined;
  /** Arrival time of the chunk that is being decoded. */
  #time = 0;
  readonly #lastGap: Record<GapReason, number> = { detail: never, overload: never, unreadable: never };
  /** Number of overloads so far. A reply is not reported if an overload has occurred since its command was sent. */
  #overloads = 0;
  #isDropRequested = false;
  #droppedReply: 'pending' | 'arrived' | undefined;
  #isClosed = false;

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.#connection = options.connection;
    this.#decoder = new decoders[protocolOf(options.connection.kind)](this);
    this.#notify((sink) => sink.opened(this.#connection));
  }

  /** The state of the reply that is being dropped, or undefined if no reply is being dropped. */
  get droppedReply(): 'pending' | 'arrived' | undefined {
    return this.#droppedReply;
  }

  decode(side: Side, chunk: Buffer): void {
    const { backlog, faults } = this.#options;
    const { dropNextReply } = faults.of(this.#connection.client.id);
    backlog.add(() => this.#decode(side, chunk, dropNextReply), chunk.length);
    // To drop a reply, the proxy must know what each chunk contains before it forwards the next one.
    if (dropNextReply || this.#droppedReply) backlog.run();
  }

  #decode(side: Side, chunk: Buffer, isDropRequested: boolean): void {
    if (this.#isClosed) return;
    this.#time = this.#options.now();
    this.#isDropRequested = isDropRequested;
    try {
      if (side === 'fromClient') this.#decoder?.fromClient(chunk);
      else this.#decoder?.fromServer(chunk);
    } catch {
      this.#decoder = undefined;
    }
    if (!this.#decoder) this.#gap('unreadable');
  }

  close(): void {
    this.#options.backlog.run();
    if (!this.#isClosed) this.#notify((sink) => sink.closed(this.#connection));
    this.#isClosed = true;
  }

  admit(mayAffectLock: boolean): boolean {
    const { client, server, locks } = this.#options.budgets;
    const time = this.#time;
    if (this.#isDropRequested || client.take(time) || server.take(time) || (mayAffectLock && locks.take(time)))
      return true;
    this.#gap(mayAffectLock ? 'overload' : 'detail');
    return false;
  }

  command({ operation, key, args, hasNoReply }: DecodedCommand): OnReply {
    const position = { offset: this.#decoder?.offset, statements: this.#decoder?.statements };
    const command: Command = { connection: this.#connection, time: this.#time, operation, key, args, ...position };
    const overloads = this.#overloads;
    // Any previous overload has ended. Reset the throttle so that the next overload is reported immediately.
    this.#lastGap.overload = never;
    this.#notify((sink) => sink.command(command));
    const onReply = hasNoReply ? undefined : this.#dropReplyIfRequested();
    return (reply) => {
      onReply?.();
      if (overloads === this.#overloads) this.#notify((sink) => sink.reply(command, { time: this.#time, ...reply }));
    };
  }

  /** Marks the current command's reply to be dropped, if the user has requested that fault. */
  #dropReplyIfRequested(): (() => void) | undefined {
    if (!this.#isDropRequested) return undefined;
    this.#isDropRequested = false;
    this.#droppedReply = 'pending';
    this.#notify(() => this.#options.faults.update(this.#connection.client.id, { dropNextReply: false }));
    return () => {
      this.#droppedReply = 'arrived';
    };
  }

  isLockKey(key: string): boolean {
    try {
      return this.#options.sink.isLockKey(this.#connection.server, key);
    } catch (error) {
      this.#options.onError?.(error);
      return true;
    }
  }

  session(id: string, password?: Uint8Array): void {
    if (password) this.#options.onSessionPassword?.(id, password);
    this.#connection.session = id;
  }

  database(name: string): void {
    this.#connection.database = name;
  }

  #gap(reason: GapReason): void {
    if (this.#time - this.#lastGap[reason] >= gapInterval) this.#reportGap(reason);
  }

  #reportGap(reason: GapReason): void {
    this.#lastGap[reason] = this.#time;
    if (reason === 'overload') this.#overloads++;
    this.#notify((sink) => sink.gap(this.#connection, reason));
  }

  #notify(call: (sink: TrafficSink) => void): void {
    try {
      call(this.#options.sink);
    } catch (error) {
      this.#options.onError?.(error);
    }
  }
}
