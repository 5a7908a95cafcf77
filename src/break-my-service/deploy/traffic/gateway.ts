/** One process's ports to the servers and named services. Each process has its own, so no hook must identify a sender. */

import { createServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { RunHeader } from '../../../common/protocol/history.ts';
import type { InspectedKind, InspectedProtocol, SandboxKind } from '../../../common/protocol/inspector/records.ts';
import { withoutCredentials } from '../../../common/redaction/http-credentials.ts';
import { memoized } from '../../../common/run-model/interval-index.ts';
import { isolationOf } from '../../../common/run-model/isolation.ts';
import { protocolOf } from '../../../common/servers/server-kinds.ts';
import type { SourceLines } from '../../../inspector/origins/source-lines.ts';
import { decoders } from '../../../inspector/proxy/traffic-reporter.ts';
import type { Command, Connection } from '../../../inspector/traffic.ts';
import type { Endpoint } from '../../../servers/core/admin.ts';
import type { ErrorInjector, PossibleErrors } from '../../../servers/core/error-injector.ts';
import type { OriginReader } from '../../../servers/driver-hooks/origin-reader.ts';
import { errorInjectorFor } from '../../../servers/error-injectors.ts';
import type { DecodedReply } from '../../../servers/instrumentation/wire/decoder.ts';
import { type CommandChanges, RelayConnection } from '../../../servers/instrumentation/wire/relay-connection.ts';
import type { WireProtocol } from '../../../servers/instrumentation/wire/wire-protocol.ts';
import * as mariadb from '../../../servers/mariadb/connector/wire.ts';
import { Link } from '../../../servers/network/link.ts';
import { listenOnLoopback } from '../../../servers/network/listen.ts';
import { streamPair } from '../../../servers/network/pipe.ts';
import * as postgres from '../../../servers/postgres/connector/wire.ts';
import type { RabbitMqData } from '../../../servers/rabbitmq/app-data.ts';
import type { RelayedChannel } from '../../../servers/rabbitmq/channel.ts';
import { AmqpRelay } from '../../../servers/rabbitmq/relay.ts';
import * as redis from '../../../servers/redis/connector/wire.ts';
import * as zookeeper from '../../../servers/zookeeper/connector/wire.ts';
import { endSession } from '../../../servers/zookeeper/end-session.ts';
import type { Credentials } from '../isolation/credentials.ts';
import type { ProjectCopy } from '../isolation/project-copy.ts';
import { type BrokerParts, deliveryCommand, requestCommand } from './broker-commands.ts';
import type { Call, Callee, CallResponse, Deliver } from './call.ts';
import { type CallHandler, CallRelay } from './call-relay.ts';
import { parsedBody } from './response.ts';
import { diagnoseMissingTable, ServerErrors } from './server-errors.ts';
import { callCommand, type Statement, statementOf } from './statements.ts';
import { Timers } from './timers.ts';

const wires: Readonly<Record<InspectedProtocol, WireProtocol>> = { postgres, mariadb, redis, zookeeper };

const maxShapes = 1000;
/** A connection that has sent no command for this long is a spare one in a pool. In milliseconds. */
const longestLogin = 1000;

export type Endpoints = ReadonlyMap<SandboxKind, Endpoint>;

export interface AppConnection extends Omit<Connection, 'kind'> {
  /** For 'http', `server` is the name of the called service. */
  readonly kind: SandboxKind | 'http';
  readonly gateway: Gateway;
  readonly socket: Socket;
  /** Carries only this connection, so that a fault at one command spares the process's other requests. */
  readonly link: Link;
  readonly errorInjector?: ErrorInjector | undefined;
  /** The command whose reply the program has not received yet. */
  pending?: AppCommand | undefined;
  /** The open SQL transaction, with the roles of its statements. */
  transaction?: Set<Statement['role']> | undefined;
}

export interface AppCommand extends Omit<Command, 'time' | 'connection'>, BrokerParts, CommandChanges {
  readonly call?: Call;
  readonly connection: AppConnection;
  readonly statement: Statement;
  /** The transaction that was open when the command was sent. */
  readonly transaction: AppConnection['transaction'];
  /** The isolation level that the connection's statements have chosen, for outlines. */
  readonly isolation?: string | undefined;
  /** Returns the errors that the server could have returned. Set when the reply arrives. */
  possibleErrors?: PossibleErrors | undefined;
}

/** Returns whether a connection leads to a server that the Inspector knows. */
export const isToServer = (connection: AppConnection): connection is AppConnection & Connection =>
  connection.kind !== 'http' && connection.kind !== 'rabbitmq';

export const replyOf = (response: CallResponse): DecodedReply => ({
  value: { status: response.status, body: withoutCredentials(parsedBody(response)) },
});

/** Traffic on a connection waits until the returned promises resolve. */
export interface Interceptor {
  before(command: AppCommand): Promise<void> | void;
  /** @param reply undefined if the connection closed first */
  after(command: AppCommand, reply: DecodedReply | undefined): Promise<void> | void;
  closed(connection: AppConnection): void;
  /** Whether the process takes no part in runs yet, so that its consumers must wait for {@link Gateway.subscribe}. */
  isStandby?(): boolean;
}

export interface GatewayOptions extends Pick<RunHeader, 'services'> {
  readonly endpoints: Endpoints;
  readonly sourceLines: SourceLines;
  readonly credentials: Credentials;
  readonly files?: Pick<ProjectCopy, 'toReal'>;
  readonly callees: ReadonlyMap<string, Callee>;
  /** Takes the connections to outside hosts. */
  readonly gate?: { admit(socket: Socket, connect: (service: string, socket: Socket) => CallHandler): unknown };
  readonly broker?: RabbitMqData | undefined;
}

export class Gateway {
  /** The process's name, which changes when a spare takes over. */
  readonly client: { id: string };
  readonly endpoints = new Map<SandboxKind, Endpoint>();
  /** The process's entry in `services`. Undefined for an instance or a worker. */
  readonly service: string | undefined;
  /** The loopback port of the link to each named service. */
  readonly callPorts = new Map<string, number>();
  /** The port that takes the process's connections to outside hosts. */
  gatePort = 0;
  readonly #relays = new Map<string, CallRelay>();
  /** The number of calls that a callee is handling. A call can outlive its connection. */
  #deliveries = 0;
  /** The servers that the process has connected to. */
  readonly reached = new Set<SandboxKind>();
  /** The shapes of the first commands that the process has sent. */
  readonly shapes = new Set<string>();
  readonly errors = new ServerErrors();
  readonly timers = new Timers();
  /** A server whose traffic could not be decoded. */
  unreadable: SandboxKind | undefined;
  /** The `performance.now()` of the latest reply. */
  activeAt = 0;
  /** The `performance.now()` until which the broker refuses the process's new connections. */
  brokerDownUntil = 0;
  readonly #options: GatewayOptions;
  readonly #interceptor: Interceptor | undefined;
  readonly #listeners: Server[] = [];
  readonly #connections = new Set<AppConnection>();
  /** The connections that have sent no command, with the `performance.now()` at which they opened. */
  readonly #unused = new Map<Socket, number>();
  readonly #brokerRelays = new Set<object>();
  readonly #sessionPasswords = new Map<string, Uint8Array>();
  readonly #redact = (text: string): string => this.#options.credentials.text(text);

  private constructor(name: string, options: GatewayOptions, interceptor: Interceptor | undefined, entry: string) {
    this.client = { id: name };
    this.service = options.callees.has(entry) ? entry : undefined;
    this.#options = options;
    this.#interceptor = interceptor;
  }

  static async open(
    name: string,
    options: GatewayOptions,
    interceptor?: Interceptor,
    entry: string = name,
  ): Promise<Gateway> {
    const gateway = new Gateway(name, options, interceptor, entry);
    for (const [kind, server] of options.endpoints) {
      const port = await gateway.#listen((socket) =>
        kind === 'rabbitmq' ? gateway.#acceptMessages(server, socket) : gateway.#accept(kind, server, socket),
      );
      gateway.endpoints.set(kind, { ...server, host: '127.0.0.1', port });
    }
    for (const [service, callee] of options.callees) {
      const relay = new CallRelay(callee, options.credentials);
      gateway.#relays.set(service, relay);
      gateway.callPorts.set(
        service,
        await gateway.#listen((socket) => relay.accept(socket, gateway.#handleCalls(service, socket, relay))),
      );
    }
    gateway.gatePort = await gateway.#listen((socket) => gateway.#admit(socket));
    gateway.timers.port = await gateway.#open((socket) => gateway.timers.accept(socket));
    return gateway;
  }

  /** The named services to which the process has sent traffic that was not decoded. */
  get undecoded(): string[] {
    return [...this.#relays].flatMap(([name, { hasUndecoded }]) => (hasUndecoded ? name : []));
  }

  /** Whether the process has a command in progress, or an open transaction that holds locks. */
  get isBusy(): boolean {
    if (this.#deliveries > 0) return true;
    return [...this.#connections].some(
      ({ pending, transaction }) =>
        (pending && !pending.statement.blocks) || transaction?.has('write') || transaction?.has('lock'),
    );
  }

  get hasTransaction(): boolean {
    return [...this.#connections].some(({ transaction }) => transaction !== undefined);
  }

  /** The commands whose replies the process has not received. */
  get pending(): AppCommand[] {
    return [...this.#connections].flatMap(({ pending }) => pending ?? []);
  }

  get isConnecting(): boolean {
    return [...this.#unused.values()].some((openedAt) => performance.now() - openedAt < longestLogin);
  }

  /** The process's open AMQP channels. */
  get channels(): RelayedChannel[] {
    return this.#options.broker?.queues.channels.filter(({ relay }) => this.#brokerRelays.has(relay)) ?? [];
  }

  /** Starts the process's consumers that are on standby, or puts those on standby that other processes can replace. */
  async subscribe(isActive = true): Promise<void> {
    for (const channel of this.channels) isActive ? channel.subscribe() : channel.standBy();
    await Promise.all(this.channels.map((channel) => channel.flush()));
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
    const ports = [
      this.gatePort,
      ...this.callPorts.values(),
      ...Array.from(this.endpoints.values(), ({ port }) => port),
    ];
    await Promise.all(ports.map((port) => this.#options.sourceLines.forget(String(port))));
  }

  #open(accept: (socket: Socket) => void): Promise<number> {
    const listener = createServer(accept).unref();
    this.#listeners.push(listener);
    return listenOnLoopback(listener);
  }

  /** Opens a port for which the hooks record the origins of commands. */
  async #listen(accept: (socket: Socket) => void): Promise<number> {
    const port = await this.#open(accept);
    await this.#options.sourceLines.listen(String(port), port);
    return port;
  }

  /** Tracks a connection until it closes, and returns the reader of its hook records. */
  #track(connection: AppConnection): OriginReader | undefined {
    const { socket, clientPort } = connection;
    const origins = this.#options.sourceLines.readerFor(String(socket.localPort), clientPort);
    const { files } = this.#options;
    if (origins && files) origins.realPath = (file) => files.toReal(file);
    this.#connections.add(connection);
    this.#unused.set(socket, performance.now());
    socket.once('close', () => {
      this.#unused.delete(socket);
      origins?.close();
      this.#connections.delete(connection);
      this.#interceptor?.closed(connection);
    });
    return origins;
  }

  #admit(socket: Socket): void {
    const connect = (service: string, admitted: Socket): CallHandler => {
      this.#unused.delete(socket);
      return this.#handleCalls(service, admitted);
    };
    this.#unused.set(
      socket.once('close', () => this.#unused.delete(socket)),
      performance.now(),
    );
    void this.#options.gate?.admit(socket, connect);
  }

  /** @param relay the relay of a named service's port. The gate has its own, and its records have no usable offsets. */
  #handleCalls(server: string, socket: Socket, relay?: CallRelay): CallHandler {
    const link = new Link(server, () => (relay as CallRelay).target);
    const clientPort = socket.remotePort ?? 0;
    const connection: AppConnection = {
      server,
      kind: 'http',
      client: this.client,
      clientPort,
      gateway: this,
      socket,
      link,
    };
    const origins = this.#track(connection);
    return {
      link,
      expect: () => this.#unused.set(socket, performance.now()),
      originAt: (offset) => (relay ? origins?.originAt(offset) : origins?.latestOrigin()),
      pass: async (call, origin, deliver) => {
        const counted: Deliver = (arrived) => {
          this.#deliveries++;
          return deliver(arrived).finally(() => this.#deliveries--);
        };
        let response: CallResponse | undefined;
        await this.#pass(
          { ...callCommand(call, this.#redact), connection, origin, transaction: undefined },
          async () => {
            response = await Promise.race([call.route(counted), call.replacement]);
            if (!response) throw new Error('Connection is closed.');
            return replyOf(response);
          },
        );
        return response;
      },
    };
  }

  /** Returns a new connection to a server, and the relay's end of its link. */
  #connect(kind: SandboxKind, server: Endpoint, socket: Socket): [AppConnection, Duplex] {
    const clientPort = socket.remotePort ?? 0;
    const link = new Link(kind, () => server);
    const version = this.#options.services.find(({ id }) => id === kind)?.version ?? '';
    const errorInjector = this.#interceptor && errorInjectorFor({ kind, version });
    const [relayEnd, linkEnd] = streamPair();
    link.interceptor = errorInjector;
    link.accept(linkEnd);
    this.reached.add(kind);
    return [
      { server: kind, kind, client: this.client, clientPort, gateway: this, socket, link, errorInjector },
      relayEnd,
    ];
  }

  #acceptMessages(server: Endpoint, socket: Socket): void {
    if (performance.now() < this.brokerDownUntil) {
      socket.resetAndDestroy();
      return;
    }
    const [connection, relayEnd] = this.#connect('rabbitmq', server, socket);
    const origins = this.#track(connection);
    // Each channel can have a command in progress.
    const channelConnection = memoized((_channel: number): AppConnection => {
      const own = { ...connection };
      this.#connections.add(own);
      socket.once('close', () => this.#connections.delete(own));
      return own;
    });
    const relay = new AmqpRelay(socket, {
      server: relayEnd,
      queues: (this.#options.broker as RabbitMqData).queues,
      request: (request) => {
        const sender = { connection: channelConnection(request.channel), origin: origins?.originAt(request.offset) };
        return (send) =>
          this.#pass({ ...requestCommand(request, this.#redact), ...sender, transaction: undefined }, send);
      },
      deliver: (delivery) => {
        const command = {
          ...deliveryCommand(delivery, this.#redact),
          connection: { ...connection },
          transaction: undefined,
        };
        void this.#pass(command, async () => void delivery.channel.release(delivery));
      },
      isStandby: () => this.#interceptor?.isStandby?.() ?? false,
      refused: (error, isLogin) => {
        if (isLogin) this.errors.login = { connection, error };
        else this.errors.note(connection, { error });
      },
      unreadable: () => {
        this.unreadable = 'rabbitmq';
      },
    });
    this.#brokerRelays.add(relay);
    socket.setMaxListeners(0).once('close', () => this.#brokerRelays.delete(relay));
  }

  #accept(kind: InspectedKind, server: Endpoint, socket: Socket): void {
    const [connection, relayEnd] = this.#connect(kind, server, socket);
    const origins = this.#track(connection);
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
        loginFailed: (error) => {
          this.errors.login = { connection, error };
        },
      },
      pass: (decoded, { offset, statements }, send) => {
        const origin = origins?.originAt(offset, statements);
        const { transaction } = connection;
        const statement = statementOf(decoded, this.#redact);
        const isolation = isolationOf(connection, decoded);
        const command: AppCommand = { ...decoded, connection, origin, transaction, isolation, statement };
        return this.#pass(command, () => send(command));
      },
      unreadable: () => {
        this.unreadable = kind;
      },
    });
  }

  async #pass(command: AppCommand, send: () => Promise<DecodedReply | undefined>): Promise<void> {
    const { connection, statement } = command;
    connection.pending = command;
    this.#unused.delete(connection.socket);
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
    if (reply?.error?.code === '1146' && isToServer(connection))
      await diagnoseMissingTable(this.#options.endpoints.get(connection.kind), reply.error);
    this.activeAt = performance.now();
    this.errors.note(connection, reply);
    await this.#interceptor?.after(command, reply);
    connection.pending = undefined;
  }
}
