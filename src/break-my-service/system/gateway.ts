/** One process's ports to the sandbox servers. Each process has its own, so a command's sender is known without hooks. */
import { createServer, type Server, type Socket } from 'node:net';
import type { RunHeader } from '../../common/protocol/history.ts';
import type { InspectedKind, InspectedProtocol } from '../../common/protocol/inspector/records.ts';
import { protocolOf } from '../../common/protocol/server-kinds.ts';
import type { SourceLines } from '../../inspector/origins/source-lines.ts';
import { decoders } from '../../inspector/proxy/traffic-reporter.ts';
import type { Command, Connection } from '../../inspector/traffic.ts';
import type { Endpoint } from '../../servers/core/admin.ts';
import type { ErrorInjector, PossibleErrors } from '../../servers/core/error-injector.ts';
import { errorInjectorFor } from '../../servers/error-injectors.ts';
import type { DecodedReply } from '../../servers/instrumentation/wire/decoder.ts';
import { RelayConnection } from '../../servers/instrumentation/wire/relay-connection.ts';
import type { WireProtocol } from '../../servers/instrumentation/wire/wire-protocol.ts';
import * as mariadb from '../../servers/mariadb/connector/wire.ts';
import { Link } from '../../servers/network/link.ts';
import { listenOnLoopback } from '../../servers/network/listen.ts';
import { streamPair } from '../../servers/network/pipe.ts';
import * as postgres from '../../servers/postgres/connector/wire.ts';
import * as redis from '../../servers/redis/connector/wire.ts';
import * as zookeeper from '../../servers/zookeeper/connector/wire.ts';
import { endSession } from '../../servers/zookeeper/end-session.ts';
import type { Credentials } from '../isolation/credentials.ts';
import { type Statement, statementOf } from './statements.ts';

const wires: Readonly<Record<InspectedProtocol, WireProtocol>> = { postgres, mariadb, redis, zookeeper };

const maxShapes = 1000;

export type Endpoints = ReadonlyMap<InspectedKind, Endpoint>;

export interface AppConnection extends Connection {
  readonly gateway: Gateway;
  readonly socket: Socket;
  /** Carries only this connection, so that a fault at one command spares the process's other requests. */
  readonly link: Link;
  readonly errorInjector: ErrorInjector | undefined;
  /** The command whose reply the program has not received yet. */
  pending?: AppCommand | undefined;
  /** The open SQL transaction, with the roles of its statements. */
  transaction?: Set<Statement['role']> | undefined;
}

export interface AppCommand extends Omit<Command, 'time'> {
  readonly connection: AppConnection;
  readonly statement: Statement;
  /** The transaction that was open when the command was sent. */
  readonly transaction: AppConnection['transaction'];
  /** Returns the errors that the server could have returned. Set when the reply arrives. */
  possibleErrors?: PossibleErrors | undefined;
}

/** Traffic on a connection waits until the returned promises resolve. */
export interface Interceptor {
  before(command: AppCommand): Promise<void> | void;
  /** @param reply undefined if the connection closed first */
  after(command: AppCommand, reply: DecodedReply | undefined): Promise<void> | void;
  closed(connection: AppConnection): void;
}

export interface GatewayOptions extends Pick<RunHeader, 'services'> {
  readonly endpoints: Endpoints;
  readonly sourceLines: SourceLines;
  readonly credentials: Credentials;
}

export class Gateway {
  /** The process's name, which changes when a spare takes over. */
  readonly client: { id: string };
  readonly endpoints = new Map<InspectedKind, Endpoint>();
  /** The servers that the process has connected to. */
  readonly reached = new Set<InspectedKind>();
  /** The shapes of the first commands that the process has sent. */
  readonly shapes = new Set<string>();
  /** A server whose traffic could not be decoded. */
  unreadable: InspectedKind | undefined;
  /** The `performance.now()` of the latest reply. */
  activeAt = 0;
  readonly #options: GatewayOptions;
  readonly #interceptor: Interceptor | undefined;
  readonly #listeners: Server[] = [];
  readonly #connections = new Set<AppConnection>();
  readonly #sessionPasswords = new Map<string, Uint8Array>();

  private constructor(name: string, options: GatewayOptions, interceptor: Interceptor | undefined) {
    this.client = { id: name };
    this.#options = options;
    this.#interceptor = interceptor;
  }

  static async open(name: string, options: GatewayOptions, interceptor?: Interceptor): Promise<Gateway> {
    const gateway = new Gateway(name, options, interceptor);
    for (const [kind, server] of options.endpoints) {
      const listener = createServer((socket) => gateway.#accept(kind, server, socket)).unref();
      gateway.#listeners.push(listener);
      const port = await listenOnLoopback(listener);
      gateway.endpoints.set(kind, { ...server, host: '127.0.0.1', port });
      await options.sourceLines.listen(String(port), port);
    }
    return gateway;
  }

  /** Whether the process has a command in progress, or an open transaction that holds locks. */
  get isBusy(): boolean {
    return [...this.#connections].some(
      ({ pending, transaction }) =>
        (pending && !pending.statement.blocks) || transaction?.has('write') || transaction?.has('lock'),
    );
  }

  /** Ends the process's ZooKeeper sessions, as their timeouts would. Returns whether it had any. */
  async expireSessions(): Promise<boolean> {
    const server = this.#options.endpoints.get('zookeeper');
    const sessions = [...this.#sessionPasswords];
    this.#sessionPasswords.clear();
    if (server) await Promise.all(sessions.map(([id, password]) => endSession(server, id, password)));
    return sessions.length > 0;
  }

  async close(): Promise<void> {
    for (const listener of this.#listeners.splice(0)) listener.close();
    for (const { socket } of this.#connections) socket.destroy();
    await Promise.all([...this.endpoints.values()].map(({ port }) => this.#options.sourceLines.forget(String(port))));
  }

  #accept(kind: InspectedKind, server: Endpoint, socket: Socket): void {
    const clientPort = socket.remotePort ?? 0;
    const link = new Link(kind, () => server);
    const version = this.#options.services.find(({ id }) => id === kind)?.version ?? '';
    const errorInjector = this.#interceptor && errorInjectorFor({ kind, version });
    const [relayEnd, linkEnd] = streamPair();
    link.interceptor = errorInjector;
    link.accept(linkEnd);
    const identity: Connection = { server: kind, kind, client: this.client, clientPort };
    const connection: AppConnection = { ...identity, gateway: this, socket, link, errorInjector };
    const origins = this.#options.sourceLines.readerFor(String(socket.localPort), clientPort);
    this.reached.add(kind);
    this.#connections.add(connection);
    socket.once('close', () => {
      origins?.close();
      this.#connections.delete(connection);
      this.#interceptor?.closed(connection);
    });
    new RelayConnection(socket, {
      server: relayEnd,
      wire: { ...wires[protocolOf(kind)], decoder: (listener) => new decoders[protocolOf(kind)](listener) },
      client: 'app',
      listener: {
        session: (id, password) => {
          connection.session = id;
          if (password) this.#sessionPasswords.set(id, password);
        },
        database: (name) => {
          connection.database = name;
        },
      },
      pass: (decoded, { offset, statements }, send) => {
        const origin = origins?.originAt(offset, statements);
        const { transaction } = connection;
        const statement = statementOf(decoded, (key) => this.#options.credentials.text(key));
        return this.#pass({ ...decoded, connection, origin, transaction, statement }, send);
      },
      unreadable: () => {
        this.unreadable = kind;
      },
    });
  }

  async #pass(command: AppCommand, send: () => Promise<DecodedReply | undefined>): Promise<void> {
    const { connection, statement } = command;
    connection.pending = command;
    if (this.shapes.size < maxShapes) this.shapes.add(statement.shape);
    await this.#interceptor?.before(command);
    const reply = connection.socket.destroyed
      ? undefined
      : await send().then(
          (sent): DecodedReply => sent ?? {},
          () => undefined,
        );
    command.possibleErrors = connection.errorInjector?.finishCommand();
    // A reply in the middle of a pipeline has no transaction status.
    const staysOpen = command.transaction && statement.role !== 'commit' && statement.role !== 'rollback';
    const isOpen = reply?.transaction ? reply.transaction !== 'idle' : staysOpen || statement.role === 'begin';
    connection.transaction = isOpen
      ? (command.transaction ?? new Set<Statement['role']>()).add(statement.role)
      : undefined;
    this.activeAt = performance.now();
    await this.#interceptor?.after(command, reply);
    connection.pending = undefined;
  }
}
