/**
 * A proxy between a program and a lab server. It decodes the traffic, reports it to the tracer and pauses it at crash
 * points.
 */
import { connect, createServer, type Socket } from 'node:net';
import { listenOnLoopback } from '../../network/listen.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';
import type { SourceLine } from '../../protocol/history.ts';
import { endsSession } from '../../protocol/server-errors.ts';
import type { StatementPosition } from '../../protocol/statement-position.ts';
import type { Tracer, WatchListener } from '../tracer.ts';
import { type DecodedCommand, type DecodedReply, type Decoder, tlsHandshake } from './decoder.ts';
import type { WireProtocol } from './wire-protocol.ts';

/** Returns the source line that sent a byte of a connection. Offsets must not decrease between calls. */
export type LineAt = (offset: number, statements?: StatementPosition) => SourceLine | undefined;

export interface RelayOptions {
  readonly link: ClientLink;
  readonly wire: WireProtocol;
  readonly tracer: Tracer;
  /** Server ID. */
  readonly service: string;
  /** Runs `act` in the context of the operation that is using this connection. */
  within<T>(connection: object, act: () => T): T;
  /** Returns the source lines of a connection that the program has opened. */
  linesOf?(connection: Socket): LineAt | undefined;
  /** Logs a message for the program's author. */
  log(line: string): void;
}

/** Starts the relay and returns the port on 127.0.0.1 that the program should connect to. */
export async function openTracingRelay(relaying: RelayOptions): Promise<number> {
  // Watch listeners, keyed by path. All connections share this map, because a watch remains active after the client
  // reconnects.
  const watches = new Map<string, WatchListener>();
  return listenOnLoopback(createServer((program) => new RelayConnection(program, watches, relaying)).unref());
}

class Refused extends Error {}

/** A complete request that is waiting to be forwarded. */
interface QueuedRequest {
  readonly bytes: Buffer;
  readonly prompt: Buffer | undefined;
  /** The position of its last byte in the program's stream. Unlike the decoder's offset, it counts heartbeats. */
  readonly offset: number;
}

/** The decoded command and reply for the current request. */
interface Exchange {
  readonly offset: number;
  statements?: StatementPosition | undefined;
  command?: DecodedCommand | undefined;
  reply?: DecodedReply;
}

async function outcomeOf({ reply }: Exchange): Promise<unknown> {
  if (reply?.error) throw Object.assign(new Refused(reply.error.message), { code: reply.error.code });
  return reply?.value;
}

/**
 * Relays one of the program's connections. Each command is forwarded only after the previous one has received its
 * reply.
 */
class RelayConnection {
  readonly #program: Socket;
  readonly #server: Socket;
  readonly #decoder: Decoder;
  readonly #watches: Map<string, WatchListener>;
  readonly #relaying: RelayOptions;
  readonly #rewriter: ReturnType<NonNullable<WireProtocol['rewriter']>> | undefined;
  readonly #lineAt: LineAt | undefined;
  /** An incomplete request is buffered in `#partialRequest`. */
  readonly #requests: QueuedRequest[] = [];
  #partialRequest = Buffer.alloc(0);
  /** The number of bytes that the program sent before `#partialRequest`. */
  #framedBytes = 0;
  /**
   * Complete server messages waiting to be delivered to the program. An incomplete message is buffered in `#received`.
   */
  readonly #messages: Buffer[] = [];
  #received = Buffer.alloc(0);
  #isBusy = false;
  /** Whether decoding has failed and all traffic is being forwarded unchanged. */
  #isOpen = false;
  #exchange: Exchange = { offset: 0 };
  #waiting: PromiseWithResolvers<void> | undefined;

  constructor(program: Socket, watches: Map<string, WatchListener>, relaying: RelayOptions) {
    this.#program = program;
    this.#watches = watches;
    const { wire, tracer, service } = relaying;
    this.#decoder = wire.decoder({
      admit: () => true,
      command: (command) => {
        const exchange = this.#exchange;
        exchange.command = wire.recorded ? wire.recorded(command) : command;
        exchange.statements = this.#decoder.statements;
        return (reply) => {
          exchange.reply = reply;
        };
      },
      session: (id) => tracer.session(service, '', id),
      watchFired: (path, event) => watches.get(path)?.(path, event),
    });
    this.#relaying = relaying;
    this.#rewriter = wire.rewriter?.(tracer.name);
    this.#lineAt = relaying.linesOf?.(program);
    this.#server = connect(relaying.link.port, relaying.link.host);
    for (const socket of [program, this.#server]) {
      socket.setNoDelay(true);
      socket.on('error', () => {
        // Handled by the 'close' listener.
      });
      socket.on('close', () => this.#end());
    }
    // When the server closes the connection, deliver its last message, which explains why. If the connection is reset
    // instead, buffered messages are discarded.
    this.#server.on('end', () => this.#deliver());
    program.on('data', (bytes) => (this.#isOpen ? this.#toServer(bytes) : this.#reading(() => this.#take(bytes))));
    this.#server.on('data', (chunk: Buffer) => {
      const bytes = this.#rewriter?.replies.push(chunk) ?? chunk;
      if (this.#isOpen) program.write(bytes);
      else this.#reading(() => this.#receive(bytes));
    });
  }

  #toServer(bytes: Buffer): void {
    this.#server.write(this.#rewriter?.requests.push(bytes) ?? bytes);
  }

  #end(): void {
    this.#program.destroySoon();
    this.#server.destroy();
    this.#waiting?.reject(new Error('Connection is closed.'));
  }

  #reading<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch {
      const { service, log } = this.#relaying;
      log(
        `Could not decode the traffic between the program and ${service}. Traffic on this connection is forwarded unchanged and is not recorded in the history.`,
      );
      this.#open();
      return undefined;
    }
  }

  #open(): void {
    this.#isOpen = true;
    this.#program.write(Buffer.concat([...this.#messages.splice(0), this.#received]));
    this.#toServer(Buffer.concat([...this.#requests.splice(0).map(({ bytes }) => bytes), this.#partialRequest]));
    this.#waiting?.reject(new Error('The response could not be decoded.'));
  }

  #take(bytes: Buffer): void {
    this.#partialRequest = Buffer.concat([this.#partialRequest, bytes]);
    const { frameRequest, startsTls } = this.#relaying.wire;
    if (startsTls?.(this.#partialRequest) ?? this.#partialRequest[0] === tlsHandshake) {
      const { service, log } = this.#relaying;
      log(
        `The program connected to ${service} using TLS, which the lab cannot decode. Use the address exactly as provided, without TLS.`,
      );
      this.#end();
      return;
    }
    for (let next = frameRequest(this.#partialRequest); next; next = frameRequest(this.#partialRequest)) {
      const request = this.#partialRequest.subarray(0, next.end);
      this.#partialRequest = this.#partialRequest.subarray(next.end);
      this.#framedBytes += next.end;
      if (next.isHeartbeat) this.#toServer(request);
      else this.#requests.push({ bytes: request, prompt: next.prompt, offset: this.#framedBytes - 1 });
      if (!this.#isBusy) void this.#work();
      if (this.#isOpen) return;
    }
    this.#sendInput();
  }

  async #work(): Promise<void> {
    this.#isBusy = true;
    while (this.#requests[0] && !this.#server.destroyed) {
      const [{ bytes, offset }] = this.#requests;
      this.#exchange = { offset };
      this.#reading(() => this.#decoder.fromClient(bytes));
      if (this.#isOpen) break;
      if (!this.#exchange.command && !this.#decoder.awaitsReply) this.#sendNext();
      // Ignore errors here. They are recorded in the history, and the program gets the server's reply unchanged.
      else await this.#pass(this.#exchange).catch(() => {});
      this.#deliver();
    }
    this.#isBusy = false;
  }

  async #pass(exchange: Exchange): Promise<unknown> {
    const { command } = exchange;
    if (command) {
      return this.#trace(command, exchange, async (onWatch) => {
        if (command.setsWatch) this.#watches.set(command.key ?? '', onWatch);
        await this.#roundTrip();
        return outcomeOf(exchange);
      });
    }
    await this.#roundTrip();
    // A statement that fails during preparation is reported as a command only after the reply arrives.
    return exchange.command && this.#trace(exchange.command, exchange, () => outcomeOf(exchange));
  }

  #trace(
    { operation, key, args }: DecodedCommand,
    { offset, statements }: Exchange,
    send: (onWatch: WatchListener) => Promise<unknown>,
  ): Promise<unknown> {
    const { tracer, service, within } = this.#relaying;
    const refused = (error: Error): boolean => error instanceof Refused && !endsSession(error);
    const line = this.#lineAt?.(offset, statements) ?? null;
    return within(this, () => tracer.command({ operation, key, args, service, line, refused }, send));
  }

  async #roundTrip(): Promise<void> {
    if (this.#server.destroyed) throw new Error('Connection is closed.');
    this.#sendNext();
    if (!this.#decoder.awaitsReply) return;
    this.#waiting = Promise.withResolvers();
    await this.#waiting.promise;
  }

  #sendNext(): void {
    const { bytes, prompt } = this.#requests.shift() ?? {};
    if (bytes) this.#toServer(prompt ? Buffer.concat([bytes, prompt]) : bytes);
  }

  /** Sends the data that the current command is waiting for, such as the rows for COPY FROM. */
  #sendInput(): void {
    while (this.#decoder.awaitsInput && this.#requests[0]) {
      this.#decoder.fromClient(this.#requests[0].bytes);
      this.#sendNext();
    }
  }

  #receive(bytes: Buffer): void {
    const { frameReply } = this.#relaying.wire;
    this.#received = Buffer.concat([this.#received, bytes]);
    while (this.#received.length > 0) {
      const frame = frameReply ? frameReply(this.#received) : { end: this.#received.length };
      if (!frame) break;
      const message = this.#received.subarray(0, frame.end);
      this.#decoder.fromServer(message);
      if (frame.isHeartbeat || (frame.isPublication && this.#messages.length === 0)) this.#program.write(message);
      // Preserve message order. A client ignores a watch event that arrives before the reply that sets the watch.
      else this.#messages.push(message);
      this.#received = this.#received.subarray(frame.end);
    }
    if (!this.#decoder.awaitsReply) this.#waiting?.resolve();
    if (!this.#isBusy || this.#decoder.awaitsInput) this.#deliver();
    this.#sendInput();
  }

  #deliver(): void {
    if (this.#messages.length > 0) this.#program.write(Buffer.concat(this.#messages.splice(0)));
  }
}
